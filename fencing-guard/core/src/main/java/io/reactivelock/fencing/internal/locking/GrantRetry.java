package io.reactivelock.fencing.internal.locking;

import io.reactivelock.Lease;
import io.reactivelock.LockRequest;
import io.reactivelock.fencing.FencingGuardException;
import io.reactivelock.fencing.FencingGuardOptions;
import io.reactivelock.fencing.StaleTokenException;
import io.reactivelock.fencing.internal.turns.GuardObservation;
import io.reactivelock.shared.internal.tokens.RefusableLease;
import io.reactivelock.shared.internal.tokens.RefusedGrantException;
import java.util.Objects;
import java.util.function.Function;

/**
 * One attempt of {@code withLock} to get a token that the storage accepts. A rejected advance means that the lock
 * backend has lost its token counter. The next attempt then requests a token above the fence. Immutable.
 *
 * @param request the lock request of this attempt
 * @param left the number of grants that remain, including this one
 */
public record GrantRetry(LockRequest request, int left, GuardObservation observation) {
    /**
     * Returns the first attempt of a call.
     *
     * @param request the lock request
     * @param options the options, which limit the number of grants
     * @return the first grant
     */
    public static GrantRetry first(LockRequest request, FencingGuardOptions options) {
        return new GrantRetry(
                Objects.requireNonNull(request, "request"), options.grants(), GuardObservation.of(options));
    }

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
     * Returns the error with which the call under a lease must fail after its advance has, for {@link #failed}. It
     * marks a rejection, to distinguish it from a {@link StaleTokenException} of the work. A nested call's rejection is
     * final, because it cannot get a new token. (C10, D4)
     */
    public static Throwable advanceFailed(Lease lease, Throwable error) {
        dropMinimumHold(lease);
        return error instanceof StaleTokenException stale && !lease.isReentry()
                ? new AdvanceRefused(stale)
                : asRepeatable(error);
    }

    /** A minimum hold prevents a second run of the work, but without a first run it would only block a retry. */
    public static void dropMinimumHold(Lease lease) {
        if (lease instanceof RefusableLease unused) {
            unused.dropMinimumHold();
        } else if (!lease.isReentry()) {
            RefusableLease.markUnused(lease.token());
        }
    }

    /**
     * Decides whether to acquire the lock again.
     *
     * @param error the error of the lock client's {@code withLock}
     * @param again continues with the next grant
     * @param end fails the call with the given error
     * @param <R> the result type of both functions
     * @return the result of the function that was called
     */
    public <R> R failed(Throwable error, Function<GrantRetry, R> again, Function<Throwable, R> end) {
        if (!(error instanceof AdvanceRefused refused)) {
            return end.apply(error);
        }
        if (left == 1) {
            return end.apply(refused.stale);
        }
        observation.retried(refused.stale);
        return again.apply(new GrantRetry(request.tokenAbove(refused.stale.highest()), left - 1, observation));
    }

    private static final class AdvanceRefused extends RefusedGrantException {
        private static final long serialVersionUID = 1L;

        private final StaleTokenException stale;

        AdvanceRefused(StaleTokenException stale) {
            super(stale);
            this.stale = stale;
        }
    }
}
