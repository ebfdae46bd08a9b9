package io.reactivelock.shared.internal.framework;

import io.reactivelock.LockRequest;
import java.time.Duration;

/**
 * The maximum hold time that Spring and Quarkus apply if the application sets none, so that hung work loses its lock.
 */
public final class DefaultMaxHold {
    private static final Duration OF_CALL = Duration.ofHours(1);
    private static final Duration OF_JOB = Duration.ofHours(24);

    private DefaultMaxHold() {}

    /** Returns the request with a limit, which is at least its lease time. A limit that it already has remains. */
    public static LockRequest apply(LockRequest request, boolean isScheduled) {
        if (request.maxHold().isPresent()) {
            return request;
        }
        Duration limit = isScheduled ? OF_JOB : OF_CALL;
        return request.maxHold(limit.compareTo(request.leaseTime()) < 0 ? request.leaseTime() : limit);
    }

    /**
     * Returns whether a maximum hold time equals one of the defaults, so that the application may not have chosen it.
     */
    public static boolean matches(Duration maxHold) {
        return maxHold.equals(OF_CALL) || maxHold.equals(OF_JOB);
    }
}
