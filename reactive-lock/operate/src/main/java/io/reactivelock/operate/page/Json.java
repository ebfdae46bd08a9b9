package io.reactivelock.operate.page;

import java.util.HexFormat;
import java.util.List;
import java.util.StringJoiner;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** A JSON object under construction, in one line of ASCII. A null value leaves its member out. */
final class Json {
    private final StringJoiner members = new StringJoiner(",", "{", "}");

    Json put(String key, @Nullable String value) {
        return value == null ? this : member(key, quote(value));
    }

    /** Puts a count or a time. A browser would round a token, so tokens are strings. */
    Json put(String key, @Nullable Long value) {
        return value == null ? this : member(key, value.toString());
    }

    Json put(String key, boolean value) {
        return member(key, Boolean.toString(value));
    }

    Json put(String key, @Nullable Json value) {
        return value == null ? this : member(key, value.toString());
    }

    Json put(String key, @Nullable List<Json> values) {
        return values == null
                ? this
                : member(key, values.stream().map(Json::toString).collect(Collectors.joining(",", "[", "]")));
    }

    @Override
    public String toString() {
        return members.toString();
    }

    private Json member(String key, String json) {
        members.add('"' + key + "\":" + json);
        return this;
    }

    /** Also escapes the characters of markup, so that the text is safe inside a document. */
    private static String quote(String text) {
        StringBuilder quoted = new StringBuilder("\"");
        for (int i = 0; i < text.length(); i++) {
            char c = text.charAt(i);
            if (c < ' ' || c > '~' || "\"\\<>&'".indexOf(c) >= 0) {
                quoted.append("\\u").append(HexFormat.of().toHexDigits(c));
            } else {
                quoted.append(c);
            }
        }
        return quoted.append('"').toString();
    }
}
