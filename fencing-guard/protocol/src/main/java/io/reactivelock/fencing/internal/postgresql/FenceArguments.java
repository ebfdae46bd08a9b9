package io.reactivelock.fencing.internal.postgresql;

import io.reactivelock.FencingToken;
import io.reactivelock.fencing.internal.fence.FenceLimits;
import io.reactivelock.fencing.postgresql.internal.PostgresNames;
import java.util.Objects;

/** Validation of the guard's arguments. */
final class FenceArguments {
    private FenceArguments() {}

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
