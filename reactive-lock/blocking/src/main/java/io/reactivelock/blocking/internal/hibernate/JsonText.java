package io.reactivelock.blocking.internal.hibernate;

import java.math.BigDecimal;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.MatchResult;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Compares JSON documents as a JSON column does, which rewrites their spaces, escapes, numbers and order of keys. */
final class JsonText {
    private static final Pattern DOCUMENT = Pattern.compile("\\s*+[\\[{]");
    private static final Pattern TOKEN =
            Pattern.compile("\\G\\s*+(\"(?:[^\"\\\\]++|\\\\.)*+\"|[\\w.+-]++|[\\[\\]{}:,]|\\z)");
    private static final Pattern ESCAPE = Pattern.compile("\\\\(?:u(\\p{XDigit}{4})|(.))");

    /** Bounds the stack. */
    private static final int MAX_DEPTH = 200;

    private final Matcher tokens;
    private String token = "";

    private JsonText(String text) {
        tokens = TOKEN.matcher(text);
    }

    static boolean mayBeDocument(String text) {
        return DOCUMENT.matcher(text).lookingAt();
    }

    /** Returns false unless both texts are JSON objects or arrays. */
    static boolean isSame(String one, String other) {
        try {
            return mayBeDocument(one) && new JsonText(one).parse().equals(new JsonText(other).parse());
        } catch (IllegalArgumentException | ArithmeticException notJson) {
            return false;
        }
    }

    private Object parse() {
        next();
        Object document = value(0);
        require(token.isEmpty());
        return document;
    }

    private Object value(int depth) {
        require(depth < MAX_DEPTH && !token.isEmpty());
        String first = token;
        next();
        if (first.equals("[")) {
            List<Object> elements = new ArrayList<>();
            while (!takes("]")) {
                require(elements.isEmpty() || takes(","));
                elements.add(value(depth + 1));
            }
            return elements;
        }
        if (first.equals("{")) {
            Map<Object, Object> members = new HashMap<>();
            while (!takes("}")) {
                require(members.isEmpty() || takes(","));
                Object key = value(depth + 1);
                require(takes(":"));
                members.put(key, value(depth + 1));
            }
            return members;
        }
        // A string keeps its quotes, so it never equals a literal.
        return first.startsWith("\"") || List.of("true", "false", "null").contains(first)
                ? ESCAPE.matcher(first).replaceAll(JsonText::unescape)
                : new BigDecimal(first).stripTrailingZeros();
    }

    private static String unescape(MatchResult escape) {
        String plain = escape.group(1) != null
                ? Character.toString(Integer.parseInt(escape.group(1), 16))
                : escape.group().equals("\\/") ? "/" : escape.group().translateEscapes();
        return Matcher.quoteReplacement(plain);
    }

    private boolean takes(String expected) {
        boolean isNext = token.equals(expected);
        if (isNext) {
            next();
        }
        return isNext;
    }

    /** The token is empty at the end of the text. */
    private void next() {
        require(tokens.find());
        token = tokens.group(1);
    }

    private static void require(boolean isJson) {
        if (!isJson) {
            throw new IllegalArgumentException("not JSON");
        }
    }
}
