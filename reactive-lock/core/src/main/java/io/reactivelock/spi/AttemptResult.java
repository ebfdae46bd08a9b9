package io.reactivelock.spi;

import java.time.Duration;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/** The outcome of an acquire attempt. Immutable and thread-safe. */
public sealed interface AttemptResult {
    /**
     * A successful attempt. The lock was granted before this reply was sent.
     *
     * @param token the value of the fencing token, positive
     * @param tokens the number of consecutive values that this grant reserves, starting at the token; 1 or more. No
     *     other grant gets them, and later grants get higher values
     * @param contended whether other holders wait in the lock's queue, as far as the backend knows
     * @param leaseTime how long the server actually keeps the lock, counted from the request: at least the requested
     *     time, or less if the server cannot keep it that long
     */
    record Granted(long token, int tokens, boolean contended, Duration leaseTime) implements AttemptResult {
        /**
         * Creates a grant. The token must be positive, and the lease time must not be null.
         *
         * @param token the value of the fencing token, positive
         * @param tokens the number of consecutive values that this grant reserves, starting at the token; 1 or more. No
         *     other grant gets them, and later grants get higher values
         * @param contended whether other holders wait in the lock's queue, as far as the backend knows
         * @param leaseTime how long the server actually keeps the lock, counted from the request: at least the
         *     requested time, or less if the server cannot keep it that long
         */
        public Granted {
            if (token < 1) {
                throw new IllegalArgumentException("the token of a grant must be positive, but was " + token);
            }
            Objects.requireNonNull(leaseTime, "leaseTime");
        }
    }

    /**
     * An attempt that found the lock held.
     *
     * @param remaining the maximum remaining time of the current lease without a renewal, or null if unknown
     */
    record Busy(@Nullable Duration remaining) implements AttemptResult {}

    /**
     * An attempt that left the holder in the queue, because the lock is held or another waiter is ahead.
     *
     * @param remaining the maximum remaining time of the current lease without a renewal, or null if unknown
     * @param checkAfter the delay after which the waiter should try again if no signal arrives. A waiter that stays
     *     silent for several such delays loses its place
     * @param serverTime the server's time at this attempt, from any fixed origin, or null if unknown
     */
    record Queued(
            @Nullable Duration remaining,
            Duration checkAfter,
            @Nullable Duration serverTime) implements AttemptResult {
        /**
         * Creates the result. The delay must not be null.
         *
         * @param remaining the maximum remaining time of the current lease without a renewal, or null if unknown
         * @param checkAfter the delay after which the waiter should try again if no signal arrives. A waiter that stays
         *     silent for several such delays loses its place
         * @param serverTime the server's time at this attempt, from any fixed origin, or null if unknown
         */
        public Queued {
            Objects.requireNonNull(checkAfter, "checkAfter");
        }
    }
}
