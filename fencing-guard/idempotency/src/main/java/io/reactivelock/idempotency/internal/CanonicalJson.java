package io.reactivelock.idempotency.internal;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;

import java.nio.ByteBuffer;
import java.nio.charset.CharacterCodingException;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/**
 * One spelling for equal JSON: no spaces, sorted members, and fixed escapes. Its hash is stored, so it must not change
 * with the version of a parser. Repeated members keep their order, and numbers their digits, because handlers can tell.
 */
public final class CanonicalJson {
    private static final Pattern TYPE = Pattern.compile("(?i)\\s*+[\\w.-]++/(?:[\\w.-]++\\+)?json\\s*+(?:;.*+)?");

    /** Bounds the stack, and the copies of nested objects. */
    private static final int DEEPEST = 64;

    private final String text;
    private int at;

    private CanonicalJson(String text) {
        this.text = text;
    }

    /** Returns the body itself, unless it is JSON in UTF-8. */
    public static byte[] of(String contentType, byte[] body) {
        if (!TYPE.matcher(contentType).matches()) {
            return body;
        }
        try {
            CanonicalJson json = new CanonicalJson(
                    UTF_8.newDecoder().decode(ByteBuffer.wrap(body)).toString());
            StringBuilder out = new StringBuilder();
            json.value(out, 0);
            json.skipSpaces();
            return json.at == json.text.length() ? out.toString().getBytes(ISO_8859_1) : body;
        } catch (CharacterCodingException | IllegalArgumentException malformed) { // the handler reports it
            return body;
        }
    }

    private void value(StringBuilder out, int depth) {
        require(depth <= DEEPEST);
        if (takes('{')) {
            object(out, depth);
        } else if (takes('[')) {
            array(out, depth);
        } else if (takes('"')) {
            string(out);
        } else {
            int start = at;
            while (at < text.length() && "0123456789+-.Eaeflnrstu".indexOf(text.charAt(at)) >= 0) {
                at++;
            }
            require(at > start);
            out.append(text, start, at);
        }
    }

    private void object(StringBuilder out, int depth) {
        List<Map.Entry<String, String>> members = new ArrayList<>();
        while (!takes('}')) {
            require((members.isEmpty() || takes(',')) && takes('"'));
            StringBuilder name = new StringBuilder();
            StringBuilder value = new StringBuilder();
            string(name);
            require(takes(':'));
            value(value, depth + 1);
            members.add(Map.entry(name.toString(), value.toString()));
        }
        out.append(members.stream()
                .sorted(Map.Entry.comparingByKey())
                .map(member -> member.getKey() + ':' + member.getValue())
                .collect(Collectors.joining(",", "{", "}")));
    }

    private void array(StringBuilder out, int depth) {
        out.append('[');
        for (boolean isFirst = true; !takes(']'); isFirst = false) {
            require(isFirst || takes(','));
            value(out.append(isFirst ? "" : ","), depth + 1);
        }
        out.append(']');
    }

    private void string(StringBuilder out) {
        out.append('"');
        for (char c = next(); c != '"'; c = next()) {
            escape(out, c == '\\' ? unescaped(next()) : c);
        }
        out.append('"');
    }

    /** Appends a character of a string, in ASCII. */
    static void escape(StringBuilder out, char c) {
        if (c < ' ' || c > '~' || c == '"' || c == '\\') {
            out.append("\\u").append(HexFormat.of().toHexDigits(c));
        } else {
            out.append(c);
        }
    }

    private char unescaped(char c) {
        if (c == 'u') {
            require(at + 4 <= text.length());
            at += 4;
            return (char) HexFormat.fromHexDigits(text, at - 4, at);
        }
        int index = "\"\\/bfnrt".indexOf(c);
        require(index >= 0);
        return "\"\\/\b\f\n\r\t".charAt(index);
    }

    private char next() {
        require(at < text.length());
        return text.charAt(at++);
    }

    private boolean takes(char c) {
        skipSpaces();
        boolean isNext = at < text.length() && text.charAt(at) == c;
        at += isNext ? 1 : 0;
        return isNext;
    }

    private void skipSpaces() {
        while (at < text.length() && " \t\r\n".indexOf(text.charAt(at)) >= 0) {
            at++;
        }
    }

    private static void require(boolean isValid) {
        if (!isValid) {
            throw new IllegalArgumentException("malformed JSON");
        }
    }
}
