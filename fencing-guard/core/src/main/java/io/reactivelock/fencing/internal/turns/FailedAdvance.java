package io.reactivelock.fencing.internal.turns;

import io.reactivelock.FencingToken;
import io.reactivelock.Lease;
import io.reactivelock.fencing.FencingGuardException;
import io.reactivelock.fencing.StaleTokenException;
import io.reactivelock.shared.internal.KnownTurns;
import io.reactivelock.shared.internal.RefusableLease;
import org.jspecify.annotations.Nullable;

/** Decides, for all entry points, what follows an advance that has failed before the work under its lock. (C10, D4) */
public final class FailedAdvance {
    private FailedAdvance() {}

    /** Turns the unknown outcome of an advance into a transient failure, because an advance is safe to repeat. (E9) */
    public static Throwable asRepeatable(Throwable error) {
        if (error instanceof FencingGuardException unconfirmed && unconfirmed.isOutcomeUnknown()) {
            // Callers search the causes for an unknown outcome, so the original error must not be among them.
            return new FencingGuardException(
                    FencingGuardException.Kind.TRANSIENT,
                    "an advance is unconfirmed, and is safe to retry (" + unconfirmed.getMessage() + ")",
                    unconfirmed.getCause());
        }
        return error;
    }

    /**
     * Drops the lease's minimum hold, which would block a retry, and returns the error for {@link GrantRetry#failed}.
     * A nested call keeps the outer minimum, and its rejection is final, because it cannot get a new token.
     *
     * @param lease the token's lease, or null if an adapter hides it
     */
    public static Throwable handle(GrantRetry grant, FencingToken token, @Nullable Lease lease, Throwable error) {
        if (lease == null ? KnownTurns.isNestedCall(token) : lease.isReentry()) {
            return error instanceof StaleTokenException ? error : grant.advanceFailed(error);
        }
        if (lease instanceof RefusableLease unused) {
            unused.dropMinimumHold();
        } else {
            RefusableLease.markUnused(token);
        }
        return grant.advanceFailed(error);
    }
}
