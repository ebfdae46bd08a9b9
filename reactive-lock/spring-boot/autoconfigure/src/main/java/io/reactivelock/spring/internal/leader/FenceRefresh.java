package io.reactivelock.spring.internal.leader;

import java.time.Duration;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import reactor.core.publisher.Mono;
import reactor.core.scheduler.Scheduler;
import reactor.util.context.Context;

/**
 * Repeats the advance of a term, so that cleanup never finds its fences old. Thread-safe. (I12)
 *
 * <p>An advance updates the fence's row, so it can wait for a running call's transaction, or fail one above
 * {@code READ COMMITTED}. A refresh therefore precedes a call that starts while no other is running. Only if there is
 * no such call for a second interval does it run in the background. An application without cleanup gains nothing for
 * that risk, so it never refreshes.
 */
final class FenceRefresh {
    /** How long calls wait for a refresh, which hangs while the database is down. They may not need the database. */
    private static final Duration MAX_DELAY = Duration.ofSeconds(2);

    private final Mono<Void> advance;
    private final @Nullable Duration interval;
    private final Scheduler clock;

    // Guarded by this
    private int calls;
    private long latestNanos;
    private Mono<Void> latest = Mono.empty();

    /**
     * @param advance advances the fences on each subscription, and never fails
     * @param cleanupAge null if the application has no cleanup
     */
    FenceRefresh(Mono<Void> advance, @Nullable Duration cleanupAge, Scheduler clock) {
        this.advance = advance;
        // An eighth leaves time to repeat a failed refresh twice.
        this.interval = cleanupAge == null ? null : cleanupAge.dividedBy(8);
        this.clock = clock;
        this.latestNanos = clock.now(TimeUnit.NANOSECONDS);
    }

    /** Counts a call until {@link #leave}. The call must subscribe to the result, and start when that completes. */
    synchronized Mono<Void> enter() {
        return calls++ == 0 && interval != null ? refreshIfOlderThan(interval) : latest;
    }

    synchronized void leave() {
        calls--;
    }

    /** Refreshes the fences of a leader that is never called, or never idle, until the result is cancelled. */
    <T> Mono<T> runInBackground() {
        if (interval == null) {
            return Mono.never();
        }
        Duration overdue = interval.multipliedBy(2);
        return Mono.delay(interval, clock)
                .then(Mono.defer(() -> refreshIfOlderThan(overdue)))
                .repeat()
                .then(Mono.never());
    }

    private synchronized Mono<Void> refreshIfOlderThan(Duration age) {
        long now = clock.now(TimeUnit.NANOSECONDS);
        if (now - latestNanos >= age.toNanos()) {
            latestNanos = now;
            latest = advance.contextWrite(caller -> Context.empty())
                    .cache() // continues after the timeout
                    .timeout(MAX_DELAY, Mono.empty(), clock)
                    .cache();
        }
        return latest;
    }
}
