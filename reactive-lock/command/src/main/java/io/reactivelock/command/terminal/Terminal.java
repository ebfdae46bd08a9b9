package io.reactivelock.command.terminal;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.FileDescriptor;
import java.io.FileOutputStream;
import java.io.InputStream;
import java.io.PrintStream;
import java.util.HexFormat;
import java.util.Map;

/**
 * The streams and variables of one call of {@code rlock}. Tests replace them.
 *
 * @param out for results
 * @param err for messages
 */
public record Terminal(InputStream in, PrintStream out, PrintStream err, Map<String, String> environment) {
    public static Terminal ofThisProcess() {
        return new Terminal(System.in, utf8(FileDescriptor.out), utf8(FileDescriptor.err), System.getenv());
    }

    private static PrintStream utf8(FileDescriptor descriptor) {
        return new PrintStream(new FileOutputStream(descriptor), true, UTF_8);
    }

    /** Prints one line of {@code rlock}'s own to the error stream. The message may contain untrusted text. */
    public void say(String message) {
        err.println("rlock: " + safe(message));
    }

    /**
     * Makes untrusted text safe for a terminal. Control characters, marks of direction, invisible characters and
     * unusual spaces become their code points, as in <code>&#92;u{001b}</code>.
     */
    public static String safe(String text) {
        StringBuilder safe = new StringBuilder(text.length());
        text.codePoints().forEach(point -> {
            if (isVisible(point)) {
                safe.appendCodePoint(point);
            } else {
                String digits = HexFormat.of().toHexDigits(point).substring(point > 0xffff ? 2 : 4);
                safe.append('\\').append("u{").append(digits).append('}');
            }
        });
        return safe.toString();
    }

    private static boolean isVisible(int point) {
        return switch (Character.getType(point)) {
            case Character.CONTROL,
                    Character.FORMAT,
                    Character.SURROGATE,
                    Character.PRIVATE_USE,
                    Character.UNASSIGNED,
                    Character.LINE_SEPARATOR,
                    Character.PARAGRAPH_SEPARATOR -> false;
            case Character.SPACE_SEPARATOR -> point == ' ';
            default -> true;
        };
    }
}
