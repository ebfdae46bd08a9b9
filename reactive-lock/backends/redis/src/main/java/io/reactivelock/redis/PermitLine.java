package io.reactivelock.redis;

import io.reactivelock.Holder;
import io.reactivelock.Permits;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.Map;

/**
 * One client's requests for the permits of one name, while these permits change hands quickly. (F13)
 *
 * <p>If the client's own requests in Redis already cover the limit, a further request could only join the queue. It
 * waits here instead, and is sent right behind the release that makes room. Redis then grants it in the same call,
 * without a queue entry, a message and a claim.
 *
 * <p>The line only delays attempts. Redis still decides each grant and creates each token, so a wrong count here costs
 * time, and at most {@link #LONGEST_WAIT} plus a {@link #TICK}. Times are nanoseconds of a monotonic clock.
 */
final class PermitLine {
    /** The time between two calls of {@link #tick}, and the longest gap within a series of quick releases. */
    static final Duration TICK = Duration.ofMillis(10);

    /** After this time a request joins the queue in Redis, where later requests of other clients cannot overtake it. */
    private static final long LONGEST_WAIT = Duration.ofMillis(40).toNanos();

    /** A lost lease or a failed attempt ends without a release, so a sent request counts only for this time. */
    private static final long LONGEST_COUNT = Duration.ofSeconds(1).toNanos();

    private static final int QUICK_RELEASES = 16;

    private final int limit;
    private final LocalTurns turns;

    // Guarded by this. Both maps are in the order of their entries' times.
    private final Map<Holder, Request> waiting = new LinkedHashMap<>();
    private final Map<Holder, Request> sent = new LinkedHashMap<>();
    private long sentPermits;
    private long lastRelease;
    private int quickReleases;
    private boolean closed;

    private record Request(Holder holder, int count, long since) {}

    PermitLine(int limit, LocalTurns turns, long now) {
        this.limit = limit;
        this.turns = turns;
        this.lastRelease = now;
    }

    /** Returns true if the attempt has to wait for its turn, and false if it is sent now. */
    synchronized boolean holdsBack(Holder holder, Permits permits, long now) {
        if (closed || permits.limit() != limit || sent.containsKey(holder)) {
            return false;
        }
        if (waiting.containsKey(holder)) { // the waiter insists: it may have a hand-off to confirm
            while (waiting.containsKey(holder)) {
                callFirst(now);
            }
            return true;
        }
        Request request = new Request(holder, permits.count(), now);
        if (waiting.isEmpty() && (sentPermits < limit || quickReleases < QUICK_RELEASES)) {
            count(request);
            return false;
        }
        waiting.put(holder, request);
        return true;
    }

    synchronized void onRelease(Holder holder, long now) {
        quickReleases = isQuick(now) ? Math.min(quickReleases + 1, QUICK_RELEASES) : 0;
        lastRelease = now;
        onLeave(holder, now);
    }

    synchronized void onLeave(Holder holder, long now) {
        Request request = sent.remove(holder);
        if (request == null) {
            waiting.remove(holder);
        } else {
            sentPermits -= request.count();
        }
        advance(now);
    }

    /** Calls the requests that have waited too long. Returns true if the line has closed for lack of releases. */
    synchronized boolean tick(long now) {
        while (!sent.isEmpty() && now - first(sent).since() > LONGEST_COUNT) {
            onLeave(first(sent).holder(), now);
        }
        advance(now);
        closed = closed || (waiting.isEmpty() && now - lastRelease > LONGEST_WAIT);
        return closed;
    }

    private boolean isQuick(long now) {
        return now - lastRelease <= TICK.toNanos();
    }

    private void advance(long now) {
        while (!waiting.isEmpty()
                && (sentPermits < limit || now - first(waiting).since() >= LONGEST_WAIT)) {
            callFirst(now);
        }
    }

    private void callFirst(long now) {
        Request next = first(waiting);
        waiting.remove(next.holder());
        count(new Request(next.holder(), next.count(), now));
        turns.add(next.holder());
    }

    private void count(Request request) {
        sent.put(request.holder(), request);
        sentPermits += request.count();
    }

    private static Request first(Map<Holder, Request> requests) {
        return requests.values().iterator().next();
    }
}
