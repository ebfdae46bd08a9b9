package io.reactivelock.spring.client;

import java.util.Objects;
import org.jspecify.annotations.Nullable;

/** Finds the exception of a given type among the causes of a failed startup. */
final class StartFailures {
    private StartFailures() {}

    static <T extends Throwable> T find(@Nullable Throwable failure, Class<T> type) {
        Throwable cause = Objects.requireNonNull(failure, "the application started");
        while (!type.isInstance(cause)) {
            cause = Objects.requireNonNull(cause.getCause(), () -> "no " + type + " in " + failure);
        }
        return type.cast(cause);
    }
}
