package io.reactivelock.command.terminal;

import com.grack.nanojson.JsonWriter;
import java.io.PrintStream;
import java.util.HexFormat;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** Prints one JSON object per line. The output is ASCII, so that a lock name cannot control a terminal. */
public final class JsonLines {
    private JsonLines() {}

    /** Prints an object whose values are strings, numbers, booleans, nulls, lists or further objects. */
    public static void print(PrintStream out, Map<String, ? extends @Nullable Object> object) {
        StringBuilder line = new StringBuilder();
        JsonWriter.string(object).chars().forEach(c -> line.append(ascii((char) c)));
        out.println(line);
    }

    private static String ascii(char c) {
        return c > '~' ? "\\u" + HexFormat.of().toHexDigits(c) : String.valueOf(c);
    }
}
