package io.reactivelock.idempotency.internal;

import io.reactivelock.idempotency.IdempotencyOptions;
import java.util.List;
import java.util.Optional;
import java.util.regex.Pattern;

/** The syntax of the header: a string of RFC 8941, as the draft demands, or the bare text that most clients send. */
public final class Keys {
    public static final String HEADER = "Idempotency-Key";

    /** The parameters of an item, which the draft does not define. Each value is a string, bytes, or one word. */
    private static final Pattern PARAMETERS = Pattern.compile("(?:; *+[a-z*][a-z0-9_.*-]*+"
            + "(?:=(?:\"(?:[ !#-\\[\\]-~]|\\\\[\"\\\\])*+\"|:[\\w+/=]*+:|[\\w!#$%&'*+.^`|~:/?@-]++))?+)*+");

    private Keys() {}

    /**
     * Returns the key of a request, or empty if it has none and needs none. Both spellings of a key are equal.
     *
     * @param values the values of all {@link #HEADER} fields of the request
     * @throws Problem if the key is missing, repeated, malformed or too long
     */
    public static Optional<String> parse(IdempotencyOptions options, List<String> values) {
        if (values.isEmpty()) {
            if (options.required()) {
                throw new Problem(Problem.Type.KEY_MISSING, "This request needs an Idempotency-Key header.");
            }
            return Optional.empty();
        }
        if (values.size() > 1) {
            throw new Problem(
                    Problem.Type.KEY_INVALID,
                    "A request must have one Idempotency-Key header, but had " + values.size() + ".");
        }
        String value = values.get(0).trim();
        String key = value.startsWith("\"") ? unquoted(value) : bare(value);
        if (key.isEmpty() || key.length() > options.maxKeyLength()) {
            throw new Problem(
                    Problem.Type.KEY_INVALID,
                    "The Idempotency-Key must have 1 to " + options.maxKeyLength() + " characters, but had "
                            + key.length() + ".");
        }
        return Optional.of(key);
    }

    /** Rejects a comma, with which a proxy joins repeated headers. */
    private static String bare(String value) {
        if (!value.chars().allMatch(c -> isPrintable(c) && " \",\\".indexOf(c) < 0)) {
            throw malformed();
        }
        return value;
    }

    private static String unquoted(String value) {
        StringBuilder key = new StringBuilder();
        boolean isEscaped = false;
        for (int i = 1; i < value.length(); i++) {
            char c = value.charAt(i);
            boolean isSpecial = c == '"' || c == '\\';
            if (isEscaped ? isSpecial : isPrintable(c) && !isSpecial) {
                key.append(c);
                isEscaped = false;
            } else if (c == '\\') {
                isEscaped = true;
            } else if (c == '"'
                    && PARAMETERS.matcher(value).region(i + 1, value.length()).matches()) {
                return key.toString();
            } else {
                break;
            }
        }
        throw malformed();
    }

    private static boolean isPrintable(int c) {
        return c >= ' ' && c <= '~';
    }

    private static Problem malformed() {
        return new Problem(
                Problem.Type.KEY_INVALID,
                "The Idempotency-Key must be printable ASCII: one quoted string, or a text without"
                        + " spaces, commas, quotes and backslashes.");
    }
}
