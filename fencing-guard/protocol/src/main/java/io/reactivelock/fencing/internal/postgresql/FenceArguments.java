package io.reactivelock.fencing.internal.postgresql;

import io.reactivelock.FencingToken;
import io.reactivelock.fencing.FencingGuard;
import io.reactivelock.fencing.internal.fence.FenceLimits;
import io.reactivelock.fencing.postgresql.internal.PostgresNames;
import java.util.Objects;

/** Validation of the guard's arguments. */
final class FenceArguments {
    /** Differs from the holder of a fenced-off row, which the trigger requires to be zero. Spells "nobody". */
    private static final String PRESENTED_NOBODY = "000000000000000000006e6f626f6479";

    private FenceArguments() {}

    /** Returns the holder to send. A token from another source can have the holder of a fenced-off row. (O4) */
    static String holder(FencingToken token) {
        return token.holder().equals(FencingGuard.NOBODY)
                ? PRESENTED_NOBODY
                : token.holder().toString();
    }

    static void require(String resource, FencingToken token) {
        Objects.requireNonNull(token, "token");
        PostgresNames.requireName("resource", resource);
        token.requireFor(resource);
        if (token.value() > FenceLimits.MAX_TOKEN) {
            throw new IllegalArgumentException(
                    "token must be at most " + FenceLimits.MAX_TOKEN + ", but was " + token.value());
        }
    }
}
