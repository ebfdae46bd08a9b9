package io.reactivelock.sql.internal;

import io.reactivelock.shared.internal.Texts;
import java.time.Duration;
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
 * One shared timer for waits of equal length, because a timer per wait would wake a thread for each. The waits form a
 * list in the order of their deadlines. An answered wait leaves the list at once, so a slow reply retains no later
 * wait.
 */
public final class ReplyTimeouts {
    private final Duration length;
    private volatile Scheduler scheduler = Schedulers.parallel();

    /** The sentinel of the circular list. This object's monitor guards the fields of all waits. */
    private final Wait ends = new Wait() {
        @Override
        protected void expired() {}
    };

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

    /** Like {@link #limit}, for a source that ignores {@code onErrorContinue} by itself. The Context is not copied. */
    public <T> Mono<T> limitOnly(Mono<T> source) {
        return new ReplyLimit<>(source, this);
    }

    /**
     * Starts an activity after this timer's length, unless it is disposed of before. A task that most calls never need,
     * such as a keep-alive, then gets its own timer only in a slow call.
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

    /** Begins a wait, unless it has already ended. */
    public void begin(Wait wait) {
        if (append(wait)) {
            arm(length.toNanos());
        }
    }

    /** Ends a wait, and returns whether this call ended it. The deadline competes with all other callers. */
    public synchronized boolean end(Wait wait) {
        boolean first = !wait.ended;
        wait.ended = true;
        wait.unlink();
        return first;
    }

    private long now() {
        return scheduler.now(TimeUnit.NANOSECONDS);
    }

    private void arm(long nanos) {
        scheduler.schedule(this::sweep, nanos, TimeUnit.NANOSECONDS);
    }

    private void sweep() {
        long now = now();
        try {
            for (Wait over = takeOver(now); over != null; over = takeOver(now)) {
                over.expired();
            }
        } finally { // an exception from one subscriber must not stop the other timeouts
            long next = nextAfter(now);
            if (next >= 0) {
                arm(next);
            }
        }
    }

    /** Returns whether the caller must arm the timer. */
    private synchronized boolean append(Wait wait) {
        if (wait.ended) {
            return false;
        }
        if (scheduler.isDisposed()) {
            replaceScheduler();
        }
        wait.due = now() + length.toNanos();
        wait.linkBetween(ends.previous, ends);
        boolean arm = !armed;
        armed = true;
        return arm;
    }

    /** Restarts all waits on the current scheduler. A disposed one has dropped its sweep, and may have another clock. */
    private void replaceScheduler() {
        scheduler = Schedulers.parallel();
        armed = false;
        for (Wait wait = ends.next; wait != ends; wait = wait.next) {
            wait.due = now() + length.toNanos();
        }
    }

    private synchronized @Nullable Wait takeOver(long now) {
        Wait oldest = ends.next;
        return oldest != ends && oldest.due - now <= 0 && end(oldest) ? oldest : null;
    }

    /** Returns the time until the next deadline, or disarms the timer and returns -1 if the list is empty. */
    private synchronized long nextAfter(long now) {
        armed = ends.next != ends;
        return armed ? Math.max(0, ends.next.due - now) : -1;
    }

    /** Returns the number of waits, for tests. */
    synchronized int size() {
        int size = 0;
        for (Wait wait = ends.next; wait != ends; wait = wait.next) {
            size++;
        }
        return size;
    }

    /** A node of the list. A wait outside the list links to itself. */
    public abstract static class Wait {
        private Wait previous = this;
        private Wait next = this;
        private long due;
        private boolean ended;

        /** Runs at the deadline, unless the wait has ended before. */
        protected abstract void expired();

        private void linkBetween(Wait before, Wait after) {
            previous = before;
            next = after;
            before.next = this;
            after.previous = this;
        }

        private void unlink() {
            previous.next = next;
            next.previous = previous;
            previous = this;
            next = this;
        }
    }
}
