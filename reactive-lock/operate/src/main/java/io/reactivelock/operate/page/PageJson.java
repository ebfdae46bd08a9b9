package io.reactivelock.operate.page;

import com.grack.nanojson.JsonObject;
import com.grack.nanojson.JsonParser;
import com.grack.nanojson.JsonParserException;
import com.grack.nanojson.JsonReader;
import com.grack.nanojson.JsonWriter;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** A JSON object that the page sends or receives. Tokens are strings, because a browser would round them. */
final class PageJson {
    private static final String RULE = "the body must be a JSON object of strings with distinct keys";

    private final JsonObject members = new JsonObject();

    /** Parses the body of a revocation. */
    static Map<String, String> parse(String text) {
        Map<String, String> fields = new HashMap<>();
        try {
            JsonReader reader = JsonReader.from(text);
            reader.object();
            while (reader.next()) {
                if (reader.current() != JsonReader.Type.STRING || fields.put(reader.key(), reader.string()) != null) {
                    throw new IllegalArgumentException(RULE);
                }
            }
            JsonParser.object().from(text); // only the parser rejects text after the object
        } catch (JsonParserException e) {
            throw new IllegalArgumentException(RULE + ", but differs at index " + e.getCharOffset(), e);
        }
        return fields;
    }

    /** Adds a string, a number, a boolean, another object or a list. A null value leaves its member out. */
    PageJson put(String key, @Nullable Object value) {
        if (value != null) {
            members.put(key, unwrap(value));
        }
        return this;
    }

    private static Object unwrap(Object value) {
        if (value instanceof List<?> list) {
            return list.stream().map(PageJson::unwrap).toList();
        }
        return value instanceof PageJson json ? json.members : value;
    }

    /** Returns one line of ASCII without the characters of markup, which is safe inside a document. */
    @Override
    public String toString() {
        StringBuilder safe = new StringBuilder();
        JsonWriter.string(members).chars().forEach(c -> {
            if (c > '~' || "<>&'".indexOf(c) >= 0) {
                safe.append("\\u").append(HexFormat.of().toHexDigits((char) c));
            } else {
                safe.append((char) c);
            }
        });
        return safe.toString();
    }
}
