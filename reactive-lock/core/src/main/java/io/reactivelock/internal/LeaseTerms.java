package io.reactivelock.internal;

import io.reactivelock.LockRequest;
import io.reactivelock.shared.internal.Texts;
import io.reactivelock.spi.LeaseTimes;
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

    /** Rejects a lease time that the backend cannot keep. (A10) */
    static void requireSupported(Duration leaseTime, LeaseTimes supported) {
        if (!supported.contain(leaseTime)) {
            throw new IllegalArgumentException("the lease time with this backend must be between "
                    + Texts.duration(supported.shortest()) + " and " + Texts.duration(supported.longest())
                    + ", but was " + Texts.duration(leaseTime));
        }
    }

    /** Returns the times of a request for another lease time. A chosen drift margin keeps its share. (B16, C12) */
    static LockRequest withLeaseTime(LockRequest request, Duration leaseTime) {
        if (request.leaseTime().equals(leaseTime)) {
            return request;
        }
        LockRequest plain =
                LockRequest.of(request.name()).waitTime(request.waitTime()).withoutRenewal();
        LockRequest next = plain.leaseTime(leaseTime);
        if (!request.driftMargin().equals(plain.leaseTime(request.leaseTime()).driftMargin())) {
            double share = (double) request.driftMargin().toNanos()
                    / request.leaseTime().toNanos();
            next = next.driftMargin(Duration.ofNanos(Math.max(1, (long) (leaseTime.toNanos() * share))));
        }
        long longest = Math.max(1, validityNanos(next) / 3);
        return request.renewalInterval().isEmpty()
                ? next
                : next.renewalInterval(Duration.ofNanos(
                        Math.min(request.renewalInterval().get().toNanos(), longest)));
    }
}
