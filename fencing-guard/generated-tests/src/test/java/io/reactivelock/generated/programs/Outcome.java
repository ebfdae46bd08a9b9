package io.reactivelock.generated.programs;

import io.reactivelock.LeaseLostException;
import io.reactivelock.fencing.FencingGuardException;

/** What a caller knows about its transaction. */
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
