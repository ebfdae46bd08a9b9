package io.reactivelock.generated.programs;

import io.reactivelock.LeaseLostException;
import io.reactivelock.fencing.FencingGuardException;

/** The outcome of a transaction, as its caller knows it. */
enum Outcome {
    COMMITTED,
    FAILED,
    UNKNOWN;

    static Outcome of(Throwable error) {
        boolean unknown = error instanceof LeaseLostException
                || (error instanceof FencingGuardException guard && guard.isOutcomeUnknown());
        return unknown ? UNKNOWN : FAILED;
    }
}
