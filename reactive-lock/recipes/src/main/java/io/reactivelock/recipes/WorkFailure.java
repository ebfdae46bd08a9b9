package io.reactivelock.recipes;

import java.util.Objects;

/** A wrapper that separates errors of the user's work from errors of its lock. Never leaves this package. */
final class WorkFailure extends RuntimeException {
    private static final long serialVersionUID = 1L;

    WorkFailure(Throwable reason) {
        super(null, reason, false, false);
    }

    Throwable reason() {
        return Objects.requireNonNull(getCause());
    }
}
