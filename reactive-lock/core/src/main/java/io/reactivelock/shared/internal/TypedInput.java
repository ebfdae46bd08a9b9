package io.reactivelock.shared.internal;

import java.util.Locale;
import java.util.function.Function;
import java.util.regex.Pattern;

/** Reads settings that were typed, pasted or loaded from a file. */
public final class TypedInput {
    private static final String BLANKS = "[\\p{javaWhitespace}\\h\\uFEFF]+";
    private static final Pattern PADDING = Pattern.compile("\\A" + BLANKS + "|" + BLANKS + "\\z");
    private static final Pattern SCHEME = Pattern.compile("\\A[A-Za-z+-]+://");

    private TypedInput() {}

    /** Removes surrounding whitespace, non-breaking spaces and byte order marks. */
    public static String strip(String text) {
        return PADDING.matcher(text).replaceAll("");
    }

    /**
     * Parses a server address after stripping it and converting its scheme to lower case.
     *
     * @param parser throws an {@link IllegalArgumentException} or {@link IllegalStateException} for an invalid address
     * @param rule the message for an invalid address
     * @throws IllegalArgumentException without the address or the parser's exception, which may contain a password
     */
    public static <T> T parseAddress(String address, Function<String, T> parser, String rule) {
        String clean = SCHEME.matcher(strip(address))
                .replaceFirst(scheme -> scheme.group().toLowerCase(Locale.ROOT));
        try {
            return parser.apply(clean);
        } catch (IllegalArgumentException | IllegalStateException e) {
            throw new IllegalArgumentException(rule);
        }
    }
}
