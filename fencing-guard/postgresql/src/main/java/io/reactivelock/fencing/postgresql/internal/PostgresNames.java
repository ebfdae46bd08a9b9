package io.reactivelock.fencing.postgresql.internal;

import io.reactivelock.shared.internal.Checks;
import java.util.Objects;

/** Validates the names and expressions that the script's tables and functions accept. */
public final class PostgresNames {
    private static final int MAX_LENGTH = 512;
    private static final int MAX_EXPRESSION = 10_000;

    private PostgresNames() {}

    public static void requireName(String what, String name) {
        requireText(what, name);
        if (name.length() > MAX_LENGTH) {
            throw new IllegalArgumentException(
                    what + " must have 1 to " + MAX_LENGTH + " characters, but had " + name.length());
        }
    }

    /** Limits the length, because a longer expression must contain data, not just code. */
    public static void requireExpression(String expression) {
        requireText("expression", expression);
        if (expression.length() > MAX_EXPRESSION) {
            throw new IllegalArgumentException(
                    "expression must have at most " + MAX_EXPRESSION + " characters, but had " + expression.length());
        }
    }

    private static void requireText(String what, String text) {
        Objects.requireNonNull(text, what);
        if (text.isEmpty()) {
            throw new IllegalArgumentException(what + " must not be empty");
        }
        Checks.validUnicode(what, text);
        if (text.indexOf(0) >= 0) {
            throw new IllegalArgumentException(
                    what + " must not contain a NUL character, which PostgreSQL cannot store");
        }
    }
}
