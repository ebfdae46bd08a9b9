package io.reactivelock.fencing.internal.turns;

import io.reactivelock.LockRequest;
import io.reactivelock.fencing.FencingGuardOptions;
import io.reactivelock.fencing.StaleTokenException;
import io.reactivelock.shared.internal.RefusedGrantException;
import java.util.Objects;
import java.util.function.Function;

/**
 * One attempt of {@code withLock} to get a token that the storage accepts. A rejected advance means that the lock
 * backend has lost its token counter. The next attempt then requests a token above the fence. Immutable.
 */
public final class GrantRetry {
    private final LockRequest request;
    private final int left;
    private final GuardObservation observation;

    private GrantRetry(LockRequest request, int left, GuardObservation observation) {
        this.request = request;
        this.left = left;
        this.observation = observation;
    }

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

    /** {@return the lock request of this attempt} */
    public LockRequest request() {
        return request;
    }

    /**
     * Marks a rejected advance, to distinguish it from a {@link StaleTokenException} of the work. The lock client's
     * {@code withLock} then frees the lock for the next attempt, in spite of {@link LockRequest#holdAtLeast}. An advance
     * with an unknown outcome becomes a transient error, because the work has not started.
     *
     * @param error the error of the advance
     * @return the error with which the work under the lock must fail
     */
    public Throwable advanceFailed(Throwable error) {
        return error instanceof StaleTokenException stale
                ? new AdvanceRefused(stale)
                : FailedAdvance.asRepeatable(error);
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
