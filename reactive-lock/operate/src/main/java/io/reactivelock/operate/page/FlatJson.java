package io.reactivelock.operate.page;

import java.util.HashMap;
import java.util.HexFormat;
import java.util.Map;

/** A parser for the body of a revocation: one JSON object whose values are strings. */
final class FlatJson {
    private static final String ESCAPES = "\"\\/bfnrt";
    private static final String ESCAPED = "\"\\/\b\f\n\r\t";

    private final String text;
    private int position;

    private FlatJson(String text) {
        this.text = text;
    }

    static Map<String, String> parse(String text) {
        return new FlatJson(text).object();
    }

    private Map<String, String> object() {
        Map<String, String> members = new HashMap<>();
        require(accept('{'));
        if (!accept('}')) {
            do {
                String key = string();
                require(accept(':'));
                require(members.put(key, string()) == null);
            } while (accept(','));
            require(accept('}'));
        }
        skipSpace();
        require(position == text.length());
        return members;
    }

    private String string() {
        require(accept('"'));
        StringBuilder value = new StringBuilder();
        for (char c = next(); c != '"'; c = next()) {
            require(c >= ' ');
            value.append(c == '\\' ? escaped() : c);
        }
        return value.toString();
    }

    private char escaped() {
        char kind = next();
        if (kind != 'u') {
            require(ESCAPES.indexOf(kind) >= 0);
            return ESCAPED.charAt(ESCAPES.indexOf(kind));
        }
        int code = 0;
        for (int i = 0; i < 4; i++) {
            char digit = next();
            require(HexFormat.isHexDigit(digit));
            code = code * 16 + HexFormat.fromHexDigit(digit);
        }
        return (char) code;
    }

    private void skipSpace() {
        while (position < text.length() && " \t\r\n".indexOf(text.charAt(position)) >= 0) {
            position++;
        }
    }

    /** Skips white space, and then the character if it is next. */
    private boolean accept(char expected) {
        skipSpace();
        boolean found = position < text.length() && text.charAt(position) == expected;
        position += found ? 1 : 0;
        return found;
    }

    private char next() {
        require(position < text.length());
        return text.charAt(position++);
    }

    private void require(boolean valid) {
        if (!valid) {
            throw new IllegalArgumentException(
                    "the body must be a JSON object of strings with distinct keys, but differs at index " + position);
        }
    }
}
