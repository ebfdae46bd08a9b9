package io.reactivelock.blocking.internal;

import io.reactivelock.LockRequest;
import io.reactivelock.spi.LeaseTimes;
import java.time.Duration;

/** Builds the lock requests of adapters whose work runs on the calling thread. */
public final class BlockingRequests {
    private BlockingRequests() {}

    /**
     * Clamps a lease time to the range that a store supports. Renewals can still hold the lock for longer.
     *
     * @param wanted the time for which the lock should outlast an outage or a crash
     * @param store the lease times of the store
     * @return the nearest lease time
     */
    public static Duration leaseTime(Duration wanted, LeaseTimes store) {
        if (store.contain(wanted)) {
            return wanted;
        }
        return wanted.compareTo(store.shortest()) < 0 ? store.shortest() : store.longest();
    }

    /**
     * Returns a request that renews, and that keeps its lock while the thread works, even if the client closes.
     *
     * @param template the other options
     * @param leaseTime the lease time
     * @param longestInterval the longest time between two renewals
     * @return the request
     */
    public static LockRequest of(LockRequest template, Duration leaseTime, Duration longestInterval) {
        return template.withoutRenewal()
                .leaseTime(leaseTime)
                .renewalInterval(renewalInterval(leaseTime, longestInterval))
                .uncancellableWork();
    }

    /** Returns the time between two renewals: a third of the lease time, but at most the longest interval. */
    public static Duration renewalInterval(Duration leaseTime, Duration longestInterval) {
        Duration third = leaseTime.dividedBy(3);
        return third.compareTo(longestInterval) < 0 ? third : longestInterval;
    }
}
