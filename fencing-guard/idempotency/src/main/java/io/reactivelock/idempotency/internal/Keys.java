package io.reactivelock.idempotency.internal;

import io.reactivelock.idempotency.IdempotencyOptions;
import java.util.List;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** The syntax of the header: a string of RFC 8941, as the draft demands, or the bare text that most clients send. */
public final class Keys {
    public static final String HEADER = "Idempotency-Key";

    /** Printable ASCII, in which quotes and backslashes are escaped. */
    private static final String CHARACTERS = "(?:[ !#-\\[\\]-~]|\\\\[\"\\\\])*+";

    /** The parameters of an item, which the draft does not define. Each value is a string, bytes, or one word. */
    private static final String PARAMETERS =
            "(?:; *+[a-z*][a-z0-9_.*-]*+(?:=(?:\"" + CHARACTERS + "\"|:[\\w+/=]*+:|[\\w!#$%&'*+.^`|~:/?@-]++))?+)*+";

    private static final Pattern QUOTED = Pattern.compile("\"(" + CHARACTERS + ")\"" + PARAMETERS);
    private static final Pattern ESCAPE = Pattern.compile("\\\\(.)");

    /** Excludes a comma, with which a proxy joins repeated headers. */
    private static final Pattern BARE = Pattern.compile("[!-~&&[^\",\\\\]]*+");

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
        String key = keyOf(values.get(0).trim());
        if (key.isEmpty() || key.length() > options.maxKeyLength()) {
            throw new Problem(
                    Problem.Type.KEY_INVALID,
                    "The Idempotency-Key must have 1 to " + options.maxKeyLength() + " characters, but had "
                            + key.length() + ".");
        }
        return Optional.of(key);
    }

    private static String keyOf(String value) {
        if (BARE.matcher(value).matches()) {
            return value;
        }
        Matcher quoted = QUOTED.matcher(value);
        if (quoted.matches()) {
            return ESCAPE.matcher(quoted.group(1)).replaceAll("$1");
        }
        throw new Problem(
                Problem.Type.KEY_INVALID,
                "The Idempotency-Key must be printable ASCII: one quoted string, or a text without"
                        + " spaces, commas, quotes and backslashes.");
    }
}
