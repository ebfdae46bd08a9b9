package io.reactivelock;

import java.time.Duration;
import org.jspecify.annotations.Nullable;

/**
 * The details of a lease that ended before it was released. Immutable and thread-safe.
 *
 * @param name the lock name
 * @param token the token of the lost lease
 * @param reason the reason for the loss
 * @param noticedAfter the time from the end of the lease's validity until the loss was noticed; zero if it was noticed
 *     earlier
 * @param cause the last renewal failure, or null if there was none
 */
public record LeaseLoss(
        String name,
        FencingToken token,
        Reason reason,
        Duration noticedAfter,
        @Nullable Throwable cause) {
    /** The reason why a lease was lost. */
    public enum Reason {
        /**
         * The lease expired before a renewal was confirmed. The backend was unreachable, or this process was paused.
         */
        EXPIRED,
        /** The backend reported that this holder no longer holds the lock. */
        TAKEN,
        /** The wall clock ran ahead of the monotonic clock: the machine may have been suspended. */
        SUSPENDED,
        /** {@link LockRequest#maxHold()} was reached. */
        MAX_HOLD,
        /** The client was closed. */
        DISPOSED
    }
}
