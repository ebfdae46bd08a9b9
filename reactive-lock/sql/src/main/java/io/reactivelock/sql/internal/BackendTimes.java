package io.reactivelock.sql.internal;

import io.reactivelock.shared.internal.Checks;
import java.time.Duration;

/**
 * The timing options of the PostgreSQL and MySQL lock backends, with their defaults and valid ranges.
 *
 * @param claimTime how long a released lock stays reserved for the next waiter. The waiter must claim this hand-off in
 *     time, or the lock passes to another waiter.
 * @param replyTimeout how long a call waits for a connection, and then again for the reply
 */
public record BackendTimes(Duration claimTime, Duration replyTimeout) {
    public static final BackendTimes DEFAULT = new BackendTimes(Duration.ofSeconds(1), Duration.ofSeconds(5));

    /**
     * The minimum number of times per claim time that a waiter without notifications polls, so that it does not miss a
     * hand-off.
     */
    private static final int POLLS_PER_CLAIM_TIME = 8;

    public BackendTimes {
        Checks.inRange("claim time", claimTime, Duration.ofMillis(10), Duration.ofMinutes(1));
        Checks.inRange("reply timeout", replyTimeout, Duration.ofMillis(1), Duration.ofDays(1));
    }

    public BackendTimes withClaimTime(Duration value) {
        return new BackendTimes(value, replyTimeout);
    }

    public BackendTimes withReplyTimeout(Duration value) {
        return new BackendTimes(claimTime, value);
    }

    /** Returns the claim time of a request, which is at most its lease time. */
    public Duration claimTimeFor(Duration leaseTime) {
        return min(claimTime, leaseTime);
    }

    /**
     * Returns the polling interval for a waiter that gets no notifications from the database: an eighth of the claim
     * time, but at most {@code checkInterval}. (F8)
     */
    public Duration polling(Duration checkInterval) {
        return min(claimTime.dividedBy(POLLS_PER_CLAIM_TIME), checkInterval);
    }

    /** Validates the period for which a lock name must have been unused before its row is deleted. */
    public static Duration requireUnused(Duration unused) {
        return Checks.inRange("unused", unused, Duration.ofMinutes(1), Duration.ofDays(36_500));
    }

    private static Duration min(Duration one, Duration other) {
        return one.compareTo(other) < 0 ? one : other;
    }
}
