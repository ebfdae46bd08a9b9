package io.reactivelock.recipes.internal;

import io.reactivelock.LockException;
import java.util.concurrent.TimeUnit;
import reactor.core.scheduler.Scheduler;
import reactor.util.Logger;

/**
 * A rate-limited warning for background work that retries after every failure. The first failure is logged at once, and
 * later ones once a minute with their count. Thread-safe.
 */
public final class RepeatedFailure {
    private static final long SILENCE_NANOS = TimeUnit.MINUTES.toNanos(1);

    private final Logger log;
    private final Scheduler clock;

    /** Guarded by {@code this}, like the next two fields. */
    private boolean isOngoing;

    private long loggedAt;
    private long unlogged;

    public RepeatedFailure(Logger log, Scheduler clock) {
        this.log = log;
        this.clock = clock;
    }

    /**
     * Logs a warning, unless the last one is less than a minute old.
     *
     * @param consequence the effect of the failure, and when the work is retried
     */
    public void warn(String consequence, Throwable failure) {
        long now = clock.now(TimeUnit.NANOSECONDS);
        long before;
        synchronized (this) {
            if (isOngoing && now - loggedAt < SILENCE_NANOS) {
                unlogged++;
                return;
            }
            before = unlogged;
            isOngoing = true;
            loggedAt = now;
            unlogged = 0;
        }
        String more = before == 0 ? "" : " (" + before + " more failures since the last warning)";
        if (failure instanceof LockException) { // its message is enough, so omit the stack trace
            log.warn(consequence + more + ": " + failure.getMessage());
        } else {
            log.warn(consequence + more, failure);
        }
    }

    /** Ends the series, so that the next failure is logged at once. */
    public synchronized void ended() {
        isOngoing = false;
        unlogged = 0;
    }
}
