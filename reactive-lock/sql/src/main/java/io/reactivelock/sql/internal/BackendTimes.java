package io.reactivelock.sql.internal;

import io.reactivelock.shared.internal.Checks;
import java.time.Duration;

/**
 * The settings of a lock backend that keeps its queue in a database, with their defaults and limits.
 *
 * @param claimTime the time that a waiter has to claim a hand-off
 * @param replyTimeout the time that a call waits for a connection, and again for the reply
 */
public record BackendTimes(Duration claimTime, Duration replyTimeout) {
    public static final BackendTimes DEFAULT = new BackendTimes(Duration.ofSeconds(1), Duration.ofSeconds(5));

    /** Checks per claim time of a waiter without signals, so that it does not miss a hand-off. */
    private static final int ASKS_WITHIN_CLAIM = 8;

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
        return shorter(claimTime, leaseTime);
    }

    /** Returns the check interval of a waiter whose signals do not arrive. (F8) */
    public Duration polling(Duration checkInterval) {
        return shorter(claimTime.dividedBy(ASKS_WITHIN_CLAIM), checkInterval);
    }

    /** Checks the time for which a lock name must have been unused before its row is deleted. */
    public static Duration requireUnused(Duration unused) {
        return Checks.inRange("unused", unused, Duration.ofMinutes(1), Duration.ofDays(36_500));
    }

    private static Duration shorter(Duration one, Duration other) {
        return one.compareTo(other) < 0 ? one : other;
    }
}
