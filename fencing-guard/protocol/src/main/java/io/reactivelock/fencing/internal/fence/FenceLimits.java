package io.reactivelock.fencing.internal.fence;

import io.reactivelock.shared.internal.Checks;
import java.util.Objects;

/** The limits of the guard's arguments, which are the same on every database. */
public final class FenceLimits {
    /**
     * The highest token that the guard accepts. It is far above any clock, even in nanoseconds. It is also far below
     * {@code Long.MAX_VALUE}, so a higher number exists even if a fence was raised by mistake.
     */
    public static final long MAX_TOKEN = 1L << 62;

    /** The maximum number of resources in one check. */
    public static final int MAX_RESOURCES = 10_000;

    /** The maximum length of a stored result, in characters. */
    public static final int MAX_RESULT = 10_000;

    private static final int MAX_NAME = 512;

    /** A longer expression must contain data, not just code. */
    private static final int MAX_EXPRESSION = 10_000;

    private FenceLimits() {}

    public static void requireName(String what, String name) {
        requireText(what, name, MAX_NAME);
    }

    /** Validates the expression for the resource of an enforced table's row. */
    public static void requireExpression(String expression) {
        requireText("expression", expression, MAX_EXPRESSION);
        if (expression.isBlank()) {
            throw new IllegalArgumentException("expression must not be blank");
        }
    }

    private static void requireText(String what, String text, int maxLength) {
        if (Objects.requireNonNull(text, what).isEmpty() || text.length() > maxLength) {
            throw new IllegalArgumentException(
                    what + " must have 1 to " + maxLength + " characters, but had " + text.length());
        }
        Checks.validUnicode(what, text);
    }

    public static void requireToken(String what, long value) {
        if (value < 1 || value > MAX_TOKEN) {
            throw new IllegalArgumentException(what + " must be 1 to " + MAX_TOKEN + ", but was " + value);
        }
    }
}
