package io.reactivelock.zookeeper;

import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import reactor.core.scheduler.Scheduler;
import reactor.core.scheduler.Schedulers;

/**
 * Computes the time until which the servers are certain to keep a session.
 *
 * <p>The leader expires a session when it has not heard of the client for the session timeout. Followers report their
 * clients in their replies to the leader's pings, twice per tick. So the leader may not yet know of the client's latest
 * write, and never will if the follower dies. It does know of every request that was answered some time earlier. This
 * class records such requests, and heartbeats ensure that there is always a recent one.
 *
 * <p>The client does not know the tick. A timeout has at least two ticks, so pings are at most a quarter of it apart.
 * The leader therefore knows of each request that is a quarter older than an answered write.
 *
 * <p>If the next heartbeat followed that request within an eighth of the timeout, the session even counts from exactly
 * a quarter before the write. Either pings are less than an eighth apart, and the leader knows of that heartbeat too.
 * Or they are further apart than the two heartbeats, and a ping of the last quarter has reported one of them: the
 * leader counts from the ping, not from the request.
 *
 * <p>An answered read proves nothing, because a server that is cut off from the leader keeps answering for a few ticks.
 */
final class EarliestExpiry {
    /** The leader knows of a request after the session timeout divided by this number. */
    private static final int TOLD = 4;

    /** Heartbeats are regular if their distance is at most the session timeout divided by this number. */
    private static final int REGULAR = 8;

    private final Scheduler scheduler = Schedulers.parallel();
    private final Supplier<Duration> sessionTimeout;

    /** The send time of the newest request that the leader is certain to know of. Guarded by this. */
    private long known = now();

    /** The send times of later answered requests, in order. Guarded by this. */
    private final Deque<Long> later = new ArrayDeque<>();

    EarliestExpiry(Supplier<Duration> sessionTimeout) {
        this.sessionTimeout = sessionTimeout;
    }

    /** Returns the longest lease that a session keeps through any failure: the leader can learn of a request late. */
    static Duration longestLease(Duration sessionTimeout) {
        return sessionTimeout.minusNanos(sessionTimeout.toNanos() / TOLD);
    }

    Duration longestLease() {
        return longestLease(sessionTimeout.get());
    }

    long now() {
        return scheduler.now(TimeUnit.NANOSECONDS);
    }

    synchronized void answered(long sentAt) {
        later.addLast(sentAt);
        while (sentAt - later.getFirst() > 2 * sessionTimeout.get().toNanos()) {
            later.removeFirst(); // bounds the list while there are no writes
        }
    }

    /** Records a time at which the session did not exist yet. */
    synchronized void begins(long notBefore) {
        known = notBefore;
    }

    /** Returns how long the servers are certain to keep a node, from an attempt on and up to the lease time. */
    Duration kept(Duration leaseTime, long askedAt, long confirmedAt) {
        long nanos = keptUntil(confirmedAt) - askedAt;
        return nanos < leaseTime.toNanos() ? Duration.ofNanos(Math.max(0, nanos)) : leaseTime;
    }

    /**
     * Returns the earliest time at which the session can expire.
     *
     * @param writtenAt the send time of a write that a quorum has confirmed
     */
    synchronized long keptUntil(long writtenAt) {
        long timeout = sessionTimeout.get().toNanos();
        long told = writtenAt - timeout / TOLD;
        while (!later.isEmpty() && later.getFirst() - told <= 0) {
            known = later.removeFirst();
        }
        boolean regular = !later.isEmpty() && later.getFirst() - known <= timeout / REGULAR;
        return (regular && told - known > 0 ? told : known) + timeout;
    }
}
