package io.reactivelock.fencing.internal.fence;

import io.reactivelock.fencing.FencingGuardOptions;
import io.reactivelock.fencing.internal.session.FenceCall;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;

/**
 * The time that a holder with a known lease may be idle in a guarded transaction before the server ends it.
 *
 * <p>A paused holder keeps the fence locked and blocks all later holders. The guard therefore sets the server's idle
 * timeout to the lease time that remains at the check. A live holder that works between two statements also looks idle
 * to the server, although its lease is renewed. So the guard sends keep-alive statements while the lease
 * is valid. A process that is paused or has lost its lease sends none.
 *
 * <p>Keep-alives stop when the transaction is as old as {@link FencingGuardOptions#idleInTransactionTimeout}, so that
 * hanging work in a live process is also aborted.
 *
 * @param limit the idle time after which the server ends the transaction
 * @param signs the maximum number of keep-alives; 0 if the lease outlasts the idle timeout of the options
 */
record HolderSilence(Duration limit, long signs) {
    /** Garbage collection or a slow network can cause shorter gaps, so they do not count as a pause. */
    private static final Duration SHORTEST = Duration.ofSeconds(1);

    private static final int SIGNS_WITHIN_LIMIT = 3;

    /**
     * Returns the idle time that a lease allows.
     *
     * @param remaining how long the lease stays valid without a renewal
     * @param options the options, with the idle timeout as the upper bound
     * @return the allowed idle time
     */
    static HolderSilence of(Duration remaining, FencingGuardOptions options) {
        Duration longest = options.idleInTransactionTimeout();
        Duration limit = remaining.compareTo(SHORTEST) < 0 ? SHORTEST : remaining;
        return limit.compareTo(longest) < 0
                ? new HolderSilence(limit, longest.toNanos() / (limit.toNanos() / SIGNS_WITHIN_LIMIT))
                : new HolderSilence(longest, 0);
    }

    /** {@return the time between two keep-alives} */
    Duration interval() {
        return limit.dividedBy(SIGNS_WITHIN_LIMIT);
    }

    /**
     * Returns a copy of the check with this idle timeout.
     *
     * @param check a check whose last parameter is the idle timeout in milliseconds
     * @return the call to send instead of the check
     */
    FenceCall in(FenceCall check) {
        List<Object> parameters = new ArrayList<>(check.parameters());
        parameters.set(parameters.size() - 1, (int) limit.toMillis());
        return new FenceCall(check.what(), check.sql(), check.first(), parameters);
    }
}
