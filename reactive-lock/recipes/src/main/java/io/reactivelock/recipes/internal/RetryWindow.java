package io.reactivelock.recipes.internal;

import io.reactivelock.LeaseLostException;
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
 * Limits how long one scheduled call of a job, a {@link JobTrigger}, retries after failures. Thread-safe. (I14)
 *
 * <p>The window is a countdown of {@link #length}, 70 seconds by default, which starts with the call. It is cut short at
 * shutdown, and one pause before the job's next period. It limits only retries: a call without a failure may be
 * arbitrarily late. The trigger reports its events, and {@link #apply} applies this table:
 *
 * <pre>
 * event          | condition                                | the countdown
 * ---------------+------------------------------------------+-------------------------------------------
 * CLAIM_STARTED  | for the first time                       | restarts
 * REPLY_LOST     | the previous attempt found the lock held | restarts
 * LOCK_HELD      |                                          | keeps running
 * ATTEMPT_FAILED |                                          | keeps running
 * SUSPENDED      |                                          | is saved
 * RESUMED        |                                          | continues from the saved time
 * any            | the window is fixed                      | keeps running, whatever the rows above say
 * </pre>
 *
 * <p>Both restarts are due to <em>lost grants</em>. If the store grants the lock but its reply is lost, the lock stays
 * held for a lease time. The wait for that may leave too little time for the claim, or for a second lost grant.
 */
final class RetryWindow {
    private static final Duration MAX_PAUSE_IN_WORK = Duration.ofSeconds(1);

    enum Event {
        /** An attempt has got the lock, and begins to claim the period by recording it in the store. */
        CLAIM_STARTED,
        /** An attempt has failed with an unknown outcome, so it may have left a lost grant. */
        REPLY_LOST,
        /** An attempt has found the lock held. */
        LOCK_HELD,
        /** An attempt has failed in any other way. */
        ATTEMPT_FAILED,
        /** The next attempt is due, but must wait for a thread of the scheduler. */
        SUSPENDED,
        /** The scheduler has provided that thread. */
        RESUMED
    }

    private final ScheduledJob job;
    private final Duration length;
    private final Duration pause;

    /** One pause before the next period, because a scheduler omits a call while the previous one is running. */
    private final long deadlineMillis;

    // Guarded by this
    private long startedNanos;
    private long elapsedAtSuspensionNanos;
    private boolean hasStartedClaim;
    private @Nullable Event previousAttempt;

    private volatile @Nullable Throwable lastFailure;

    /** @param period the start of the call's period, in epoch milliseconds */
    RetryWindow(ScheduledJob job, long period) {
        long end = job.periods.next(period);
        this.job = job;
        this.length = length(job);
        this.pause = min(job.locks.options().maxBackOff(), Duration.ofMillis(Math.max(1, (end - period) / 10)));
        this.deadlineMillis = end - pause.toMillis();
        this.startedNanos = nanos();
    }

    /**
     * Normally allows a lease time for an outage, and another for a lost grant to expire. But if another instance can run
     * the job without recording it, only its minimum hold of the lock prevents a second run. Retries then get half of
     * that hold, and the other half covers clock skew.
     */
    private static Duration length(ScheduledJob job) {
        LockRequest request = job.request;
        if (isFixed(job)) {
            return request.holdAtLeast().orElseThrow().dividedBy(2);
        }
        if (job.kind instanceof JobKind.Every every && !job.recordsPeriods()) {
            Duration half = every.minimumHold().dividedBy(2);
            return half.compareTo(request.waitTime()) > 0 ? half : request.waitTime();
        }
        return request.waitTime().plus(request.leaseTime().multipliedBy(2));
    }

    /**
     * An annotation with {@code holdAtLeast} has a fixed window. Other instances may still run the method with only that
     * hold and no record, so an extended window could outlast their hold and repeat their run.
     */
    private static boolean isFixed(ScheduledJob job) {
        return job.kind instanceof JobKind.Annotated
                && job.request.holdAtLeast().isPresent();
    }

    // Changes

    synchronized void apply(Event event) {
        if (isFixed(job)) {
            return;
        }
        switch (event) {
            case CLAIM_STARTED -> {
                if (!hasStartedClaim) {
                    startedNanos = nanos();
                }
                hasStartedClaim = true;
                previousAttempt = event;
            }
            case REPLY_LOST -> {
                if (previousAttempt == Event.LOCK_HELD) {
                    startedNanos = nanos();
                }
                previousAttempt = event;
            }
            case LOCK_HELD, ATTEMPT_FAILED -> previousAttempt = event;
            case SUSPENDED -> elapsedAtSuspensionNanos = elapsedNanos();
            case RESUMED -> startedNanos = nanos() - elapsedAtSuspensionNanos;
        }
    }

    /** Keeps a failure that will be retried, to report it if the time runs out. Logs only the first one. */
    void recordFailure(Throwable failure) {
        if (lastFailure == null) {
            ScheduledJob.LOG.warn(job + " cannot start yet, and retries for up to "
                    + Texts.duration(remaining().truncatedTo(ChronoUnit.MILLIS)) + ": " + failure.getMessage());
        }
        lastFailure = failure;
    }

    /** Keeps the failure of the run that this call repeats, so that a held lock does not skip the call. */
    void continueAfter(Throwable failure) {
        lastFailure = failure;
    }

    // Queries

    /** Returns the time that is left, which is zero or negative once it is over. */
    Duration remaining() {
        return job.host.isClosing().getAsBoolean()
                ? Duration.ZERO
                : min(length.minusNanos(elapsedNanos()), Duration.ofMillis(deadlineMillis - job.now()));
    }

    /** Returns whether a new attempt can help against a failure, and there is time for the pause before it. */
    boolean canRetryAfter(Throwable failure) {
        return (failure instanceof LeaseLostException || isTransient(failure)) && hasTimeFor(pause);
    }

    /** Returns whether a failure has been recorded. */
    boolean isRetrying() {
        return lastFailure != null;
    }

    /** Shortens the wait time of a retry, so that it ends before the next period. */
    LockRequest limit(LockRequest request) {
        Duration untilDeadline = Duration.ofMillis(Math.max(1, deadlineMillis - job.now()));
        return isRetrying() ? request.waitTime(min(request.waitTime(), untilDeadline)) : request;
    }

    // Waiting and retrying

    /** Waits until the next attempt is due. Fails with the last failure if there is no time for one. */
    Mono<Void> pause() {
        return requireTimeFor(pause).then(Mono.delay(pause, job.clock)).then(requireOpen());
    }

    /** Fails with the last failure, if there is one and the time is over. */
    Mono<Void> requireOpen() {
        return requireTimeFor(Duration.ZERO);
    }

    /** Like {@link #requireOpen}, but throws at once. */
    void throwIfOver() {
        Throwable failure = lastFailure;
        if (failure != null && !hasTimeFor(Duration.ZERO)) {
            throw Exceptions.propagate(failure);
        }
    }

    /** Repeats an idempotent call after transient failures. A lost lease is passed on, since it needs a new attempt. */
    <T> Mono<T> retry(Supplier<Mono<T>> call) {
        return Mono.defer(call)
                .retryWhen(Retry.from(
                        signals -> signals.map(Retry.RetrySignal::failure).concatMap(this::pauseOrFail)))
                .onErrorStop(); // G11
    }

    /** Like {@link #retry}, once the job's work is running. A long pause would waste its maximum hold time. */
    <T> Mono<T> retryInWork(Supplier<Mono<T>> call) {
        Duration delay = min(pause, MAX_PAUSE_IN_WORK);
        return Mono.defer(call)
                .retryWhen(Retry.fixedDelay(Long.MAX_VALUE, delay)
                        .scheduler(job.clock)
                        .filter(e -> isTransient(e) && hasTimeFor(delay)))
                .onErrorStop(); // G11
    }

    private Mono<Boolean> pauseOrFail(Throwable failure) {
        if (!isTransient(failure) || !hasTimeFor(pause)) {
            return Mono.error(failure);
        }
        recordFailure(failure);
        return pause().thenReturn(true);
    }

    private Mono<Void> requireTimeFor(Duration needed) {
        return Mono.defer(() -> {
            Throwable failure = lastFailure;
            return failure == null || hasTimeFor(needed) ? Mono.empty() : Mono.error(failure);
        });
    }

    private boolean hasTimeFor(Duration needed) {
        return remaining().compareTo(needed) > 0;
    }

    private boolean isTransient(Throwable failure) {
        return Notes.isTransient(failure) || job.host.isTransient().test(failure);
    }

    private synchronized long elapsedNanos() {
        return nanos() - startedNanos;
    }

    private long nanos() {
        return job.clock.now(TimeUnit.NANOSECONDS);
    }

    private static Duration min(Duration one, Duration other) {
        return one.compareTo(other) < 0 ? one : other;
    }
}
