package io.reactivelock.internal;

import io.reactivelock.LockRequest;
import java.time.Duration;

/** The times of a request in nanoseconds. */
final class LeaseTerms {
    private LeaseTerms() {}

    /** Returns how long a grant or a renewal is valid, counted from before its request. (A5) */
    static long validityNanos(LockRequest request) {
        return request.leaseTime().toNanos() - request.driftMargin().toNanos();
    }

    /** Returns the validity if the backend keeps the lock for the given time, which may be shorter. (B1) */
    static long validityNanos(LockRequest request, Duration kept) {
        return Math.min(request.leaseTime().toNanos(), Durations.nanos(kept))
                - request.driftMargin().toNanos();
    }
}
