package io.reactivelock.sql.internal;

import io.reactivelock.shared.internal.Texts;
import java.time.Duration;
import java.util.LinkedHashSet;
import java.util.SequencedSet;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import reactor.core.Disposable;
import reactor.core.Disposables;
import reactor.core.publisher.Mono;
import reactor.core.scheduler.Scheduler;
import reactor.core.scheduler.Schedulers;

/**
 * A timer that many timeouts of the same length share. The SQL backends and guards use it for connections and replies,
 * because a scheduled task for each call would wake a thread each time.
 *
 * <p>Pending {@link Wait}s are kept in deadline order, and one task is scheduled for the oldest. A wait is removed as
 * soon as it ends, so a slow reply keeps no later waits in memory. This class is thread-safe. Timeouts fire on
 * {@code Schedulers.parallel()}, outside the monitor.
 */
public final class ReplyTimeouts {
    private final Duration length;
    private volatile Scheduler scheduler = Schedulers.parallel();

    /** This object's monitor guards the set, and the fields of all waits. */
    private final SequencedSet<Wait> waits = new LinkedHashSet<>();

    /** Whether {@link #expireOverdue} is scheduled or running. */
    private boolean armed;

    public ReplyTimeouts(Duration length) {
        this.length = length;
    }

    /**
     * Cancels the source and signals a {@code TimeoutException} if the source does not answer in time. A subscriber's
     * {@code onErrorContinue} does not reach the source, where it would turn an error of the server into success.
     */
    public <T> Mono<T> limit(Mono<T> source) {
        return limitOnly(source.onErrorStop());
    }

    /**
     * Like {@link #limit}, but avoids copying the Context, for a source that already ignores {@code onErrorContinue}.
     */
    public <T> Mono<T> limitOnly(Mono<T> source) {
        return new MonoReplyTimeout<>(source, this);
    }

    /**
     * Starts a task when the timeout elapses, unless the result has been disposed. A task that most calls never need,
     * such as a keep-alive, then gets its own timer only in a slow call. Disposing the result also stops the task.
     */
    public Disposable startLater(Supplier<Disposable> start) {
        Disposable.Swap started = Disposables.swap();
        Wait wait = new Wait() {
            @Override
            protected void expired() {
                started.replace(start.get());
            }
        };
        started.replace(() -> end(wait));
        begin(wait);
        return started;
    }

    public Duration length() {
        return length;
    }

    TimeoutException timeout() {
        return new TimeoutException("no reply within " + Texts.duration(length));
    }

    /** Begins a wait, unless it has already ended. Call it at most once for each wait. */
    public void begin(Wait wait) {
        if (append(wait)) {
            arm(length.toNanos());
        }
    }

    /**
     * Ends a wait, even one that has not begun. Returns false if it has already expired or ended, so exactly one caller
     * decides the outcome.
     */
    public synchronized boolean end(Wait wait) {
        boolean first = !wait.ended;
        wait.ended = true;
        waits.remove(wait);
        return first;
    }

    private long now() {
        return scheduler.now(TimeUnit.NANOSECONDS);
    }

    private void arm(long nanos) {
        scheduler.schedule(this::expireOverdue, nanos, TimeUnit.NANOSECONDS);
    }

    private void expireOverdue() {
        long now = now();
        try {
            for (Wait wait = pollExpired(now); wait != null; wait = pollExpired(now)) {
                wait.expired();
            }
        } finally { // an exception from one subscriber must not stop the other timeouts
            long next = nanosUntilNextDeadline(now);
            if (next >= 0) {
                arm(next);
            }
        }
    }

    /** Adds a wait unless it has ended, and returns whether the caller must arm the timer. */
    private synchronized boolean append(Wait wait) {
        if (wait.ended) {
            return false;
        }
        if (scheduler.isDisposed()) {
            replaceScheduler();
        }
        wait.deadline = now() + length.toNanos();
        waits.add(wait);
        boolean arm = !armed;
        armed = true;
        return arm;
    }

    /**
     * Restarts all waits on the current scheduler. The disposed one has dropped its task, and may have had a different
     * clock.
     */
    private void replaceScheduler() {
        scheduler = Schedulers.parallel();
        armed = false;
        for (Wait wait : waits) {
            wait.deadline = now() + length.toNanos();
        }
    }

    /** Ends and returns the oldest wait if it is due, and otherwise returns null. */
    private synchronized @Nullable Wait pollExpired(long now) {
        Wait oldest = waits.isEmpty() ? null : waits.getFirst();
        return oldest != null && oldest.deadline - now <= 0 && end(oldest) ? oldest : null;
    }

    /** Returns the time until the next deadline, at least 0. Without a wait, disarms the timer and returns -1. */
    private synchronized long nanosUntilNextDeadline(long now) {
        armed = !waits.isEmpty();
        return armed ? Math.max(0, waits.getFirst().deadline - now) : -1;
    }

    /** Returns the number of waits, for tests. */
    synchronized int size() {
        return waits.size();
    }

    /** One pending timeout, which cannot be reused. */
    public abstract static class Wait {
        private long deadline;
        private boolean ended;

        /** Runs at the deadline, unless the wait has ended before. */
        protected abstract void expired();
    }
}
