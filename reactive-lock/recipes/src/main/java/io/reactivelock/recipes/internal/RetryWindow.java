package io.reactivelock.recipes.internal;

import io.reactivelock.LeaseLostException;
import io.reactivelock.LockBackendException;
import io.reactivelock.LockRequest;
import io.reactivelock.shared.internal.Texts;
import java.time.Duration;
import java.time.temporal.ChronoUnit;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import reactor.core.Exceptions;
import reactor.core.publisher.Mono;
import reactor.util.retry.Retry;

/**
 * The time in which one trigger retries after failures. It ends early with the period, or at shutdown. It starts again
 * when the store has answered, and a new outage could use up the rest: at the first claim, and if a reply is lost after
 * an attempt has found the lock held. (I14)
 */
final class RetryWindow {
    private static final Duration MAX_PAUSE_IN_WORK = Duration.ofSeconds(1);

    private final ScheduledJob job;
    private final Duration length;
    private final Duration pause;

    /** One pause before the next period, because a scheduler omits a trigger while the previous one is running. */
    private final long latest;

    private volatile long startedNanos;
    private volatile long usedNanos;
    private volatile @Nullable Throwable failure;
    private volatile boolean hasStartedClaim;
    private volatile boolean wasJustHeld;

    RetryWindow(ScheduledJob job, long period) {
        long end = job.periods.next(period);
        this.job = job;
        this.length = length(job);
        this.pause = min(job.locks.options().maxBackOff(), Duration.ofMillis(Math.max(1, (end - period) / 10)));
        this.latest = end - pause.toMillis();
        this.startedNanos = nanos();
    }

    /**
     * A grant whose reply was lost blocks the lock for a lease time, and the outage may last as long again. If a run
     * elsewhere may leave no trace but its minimum hold, only half of that is safe; the rest covers clock skew.
     */
    private static Duration length(ScheduledJob job) {
        LockRequest request = job.request;
        if (isAnnotatedWithHoldAtLeast(job)) {
            return request.holdAtLeast().orElseThrow().dividedBy(2);
        }
        if (job.fallbackHold != null && !job.recordsPeriods()) {
            Duration half = job.fallbackHold.dividedBy(2);
            return half.compareTo(request.waitTime()) > 0 ? half : request.waitTime();
        }
        return request.waitTime().plus(request.leaseTime().multipliedBy(2));
    }

    /** Other instances may still have an annotation with only {@code holdAtLeast}, which writes no note. */
    private static boolean isAnnotatedWithHoldAtLeast(ScheduledJob job) {
        return job.fallbackHold == null && job.request.holdAtLeast().isPresent();
    }

    /**
     * Restarts the window at the first claim, which follows the grant and any advance. The wait for a lost grant may have
     * left too little time to record the period.
     */
    void onClaimStarted() {
        if (!hasStartedClaim) {
            hasStartedClaim = true;
            restart();
        }
        wasJustHeld = false;
    }

    void onLockHeld() {
        wasJustHeld = true;
    }

    /** Like {@link #accepts}, for an acquire that may have left another grant without a reply. */
    boolean acceptsFailedAttempt(Throwable error) {
        if (wasJustHeld && error instanceof LockBackendException e && e.isOutcomeUnknown()) {
            restart();
        }
        wasJustHeld = false;
        return accepts(error);
    }

    /** Returns whether a retry can help against a failure. If so, remembers the failure, and logs the first one. */
    boolean accepts(Throwable error) {
        if (!(error instanceof LeaseLostException || isTransient(error)) || !hasTimeFor(pause)) {
            return false;
        }
        if (failure == null) {
            ScheduledJob.LOG.warn(job + " cannot start yet, and retries for up to "
                    + Texts.duration(remaining().truncatedTo(ChronoUnit.MILLIS)) + ": " + error.getMessage());
        }
        failure = error;
        return true;
    }

    private boolean isTransient(Throwable error) {
        return Notes.isTransient(error) || job.host.isTransient().test(error);
    }

    boolean isRetrying() {
        return failure != null;
    }

    private void restart() {
        if (!isAnnotatedWithHoldAtLeast(job)) {
            startedNanos = nanos();
        }
    }

    void suspend() {
        usedNanos = nanos() - startedNanos;
    }

    /** Continues with the time that was left at {@link #suspend}, unless a minimum hold elsewhere limits it. */
    void resume() {
        if (!isAnnotatedWithHoldAtLeast(job)) {
            startedNanos = nanos() - usedNanos;
        }
        Throwable last = failure;
        if (last != null && !hasTimeFor(Duration.ZERO)) {
            throw Exceptions.propagate(last);
        }
    }

    /** Waits until the next attempt is due. Fails with the last failure if there is no time for one. */
    Mono<Void> pause() {
        return requireTime(pause).then(Mono.delay(pause, job.clock)).then(requireOpen());
    }

    /** Fails with the last failure if a retry has outlasted the window. A first attempt may be arbitrarily late. */
    Mono<Void> requireOpen() {
        return requireTime(Duration.ZERO);
    }

    private Mono<Void> requireTime(Duration needed) {
        return Mono.defer(() -> {
            Throwable last = failure;
            return last == null || hasTimeFor(needed) ? Mono.empty() : Mono.error(last);
        });
    }

    /** Repeats an idempotent call after transient failures. */
    <T> Mono<T> retry(Supplier<Mono<T>> call) {
        return Mono.defer(call)
                .retryWhen(Retry.from(signals -> signals.map(Retry.RetrySignal::failure)
                        .concatMap(e -> isTransient(e) && accepts(e) ? pause().thenReturn(true) : Mono.error(e))))
                .onErrorStop(); // G11
    }

    /** Like {@link #retry}, for running work. A long back-off would waste the time for which it may hold its lock. */
    <T> Mono<T> retryInWork(Supplier<Mono<T>> call) {
        Duration delay = min(pause, MAX_PAUSE_IN_WORK);
        return Mono.defer(call)
                .retryWhen(Retry.fixedDelay(Long.MAX_VALUE, delay)
                        .scheduler(job.clock)
                        .filter(e -> isTransient(e) && hasTimeFor(delay)))
                .onErrorStop(); // G11
    }

    /** Shortens the wait time of a retry, so that it ends within the period. */
    LockRequest limit(LockRequest request) {
        return isRetrying()
                ? request.waitTime(min(request.waitTime(), Duration.ofMillis(Math.max(1, latest - job.now()))))
                : request;
    }

    Duration remaining() {
        return job.host.isClosing().getAsBoolean()
                ? Duration.ZERO
                : min(length.minusNanos(nanos() - startedNanos), Duration.ofMillis(latest - job.now()));
    }

    private boolean hasTimeFor(Duration needed) {
        return remaining().compareTo(needed) > 0;
    }

    private long nanos() {
        return job.clock.now(TimeUnit.NANOSECONDS);
    }

    private static Duration min(Duration one, Duration other) {
        return one.compareTo(other) < 0 ? one : other;
    }
}
