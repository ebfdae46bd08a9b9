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
 * <p>An advance updates the fence's row, which above {@code READ COMMITTED} fails a transaction that has taken its
 * snapshot and has yet to check its token. A refresh therefore overlaps a call only if the fence could soon be
 * deleted. It follows a call, because a caller that waited for it could hold the pool's last connection.
 *
 * <pre>
 * occasion                      | refreshes after this part of the cleanup age
 * ------------------------------+---------------------------------------------
 * the last running call ends    | 1/8
 * a timer finds no call running | 2/8
 * a timer finds a call running  | 7/8
 * </pre>
 */
final class FenceRefresh {
    /** How long calls wait for a refresh, which hangs while the database is down. They may not need the database. */
    private static final Duration MAX_DELAY = Duration.ofSeconds(2);

    private final Mono<Void> advance;
    private final @Nullable Duration cleanupAge;
    private final Scheduler clock;
    private volatile long refreshedNanos;

    // Guarded by this
    private int calls;
    private long attemptedNanos;
    private Mono<Void> latest = Mono.empty();

    /**
     * @param advance advances the fences on each subscription, and reports its own failures
     * @param cleanupAge null if the application has no cleanup, and so needs no refresh
     */
    FenceRefresh(Mono<Void> advance, @Nullable Duration cleanupAge, Scheduler clock) {
        this.advance = advance;
        this.cleanupAge = cleanupAge;
        this.clock = clock;
        this.refreshedNanos = clock.now(TimeUnit.NANOSECONDS);
        this.attemptedNanos = refreshedNanos;
    }

    /** Counts a call until {@link #leave}. The call must subscribe to the result, and start when that completes. */
    synchronized Mono<Void> enter() {
        calls++;
        return latest;
    }

    /** The caller must subscribe to the result, which runs a refresh that is due, and never fails. */
    synchronized Mono<Void> leave() {
        return --calls == 0 ? refreshAfter(1) : Mono.empty();
    }

    /** Refreshes the fences of a leader that is never called, or never idle, until the result is cancelled. */
    <T> Mono<T> runInBackground() {
        return cleanupAge == null
                ? Mono.never()
                : Mono.delay(pause(cleanupAge), clock)
                        .then(Mono.defer(this::onTimer))
                        .repeat()
                        .then(Mono.never());
    }

    private synchronized Mono<Void> onTimer() {
        return refreshAfter(calls == 0 ? 2 : 7);
    }

    private synchronized Mono<Void> refreshAfter(int eighths) {
        long now = clock.now(TimeUnit.NANOSECONDS);
        if (cleanupAge == null
                || now - refreshedNanos < cleanupAge.toNanos() / 8 * eighths
                || now - attemptedNanos < pause(cleanupAge).toNanos()) {
            return Mono.empty();
        }
        attemptedNanos = now;
        latest = advance.doOnSuccess(done -> refreshedNanos = now)
                .onErrorComplete()
                .contextWrite(caller -> Context.empty())
                .cache() // continues after the timeout
                .timeout(MAX_DELAY, Mono.empty(), clock)
                .cache();
        return latest;
    }

    /** The time between two attempts, which lets the last eighth repeat a failed refresh. */
    private static Duration pause(Duration cleanupAge) {
        return cleanupAge.dividedBy(32);
    }
}
