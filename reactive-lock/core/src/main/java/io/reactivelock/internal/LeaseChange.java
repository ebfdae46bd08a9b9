package io.reactivelock.internal;

import io.reactivelock.LockRequest;
import java.time.Duration;
import reactor.core.publisher.MonoSink;

/**
 * A new lease time or minimum hold time that waits for a renewal to confirm it. Renewals carry the change, so they keep
 * their order with the release and are repeated after a failure. (C11, C12)
 *
 * @param requestedAt the time of the request
 * @param terms the lease's terms after the change
 * @param keptUntil the end of the minimum after the change
 * @param caller the subscriber of the change
 */
record LeaseChange(long requestedAt, LockRequest terms, long keptUntil, MonoSink<Boolean> caller) {
    long deadline() {
        return requestedAt + terms.waitTime().toNanos();
    }

    /** An older renewal proves nothing, and neither does a backend that keeps the lock for less than the change adds. */
    boolean isConfirmedBy(long sent, Duration kept, LockRequest before) {
        boolean lengthens = terms.leaseTime().compareTo(before.leaseTime()) > 0;
        return sent - requestedAt >= 0
                && sent + Durations.nanos(kept) - keptUntil >= 0
                && (!lengthens || kept.compareTo(terms.leaseTime()) >= 0);
    }
}
