package io.reactivelock.fencing.postgresql.internal;

import io.reactivelock.FencingToken;
import io.reactivelock.fencing.FencingGuard;
import io.reactivelock.fencing.postgresql.RowFence;
import io.reactivelock.shared.internal.Checks;
import java.util.Objects;

/** Validation of the guard's arguments. */
public final class FenceArguments {
    private static final int MAX_LENGTH = 512;
    private static final int MAX_EXPRESSION = 10_000;

    /** Differs from the holder of a fenced-off row, which the trigger requires to be zero. Spells "nobody". */
    private static final String PRESENTED_NOBODY = "000000000000000000006e6f626f6479";

    private FenceArguments() {}

    /** Returns the holder to send. A token from another source can have the holder of a fenced-off row. (O4) */
    public static String holder(FencingToken token) {
        return token.holder().equals(FencingGuard.NOBODY)
                ? PRESENTED_NOBODY
                : token.holder().toString();
    }

    public static void require(String resource, FencingToken token) {
        Objects.requireNonNull(token, "token");
        requireName("resource", resource);
        token.requireFor(resource);
        if (token.value() > PostgresFence.MAX_TOKEN) {
            throw new IllegalArgumentException(
                    "token must be at most " + PostgresFence.MAX_TOKEN + ", but was " + token.value());
        }
    }

    /** Returns the lock name of a key, and rejects a token of another lock. */
    static String resource(RowFence rows, String key, FencingToken token) {
        String resource = rows.prefix() + Objects.requireNonNull(key, "key");
        require(resource, token);
        return resource;
    }

    public static void requireName(String what, String name) {
        requireText(what, name);
        if (name.length() > MAX_LENGTH) {
            throw new IllegalArgumentException(
                    what + " must have 1 to " + MAX_LENGTH + " characters, but had " + name.length());
        }
    }

    /** Limits the length, because a longer expression must contain data, not just code. */
    static void requireExpression(String expression) {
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
