package io.reactivelock.recipes.internal;

import io.reactivelock.LockRequest;
import java.time.Duration;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Says how much time one scheduled call of a job, a {@link JobTrigger}, has left for its {@link Retries}. It limits
 * only retries: a call without a failure may be arbitrarily late. Thread-safe. (I14)
 *
 * <p>The window closes at the first of three moments: when its countdown has run out, shortly before the job's next
 * period, or at shutdown. The countdown starts with the call, and its length depends on what prevents a second run:
 *
 * <pre>
 * job                            | a second run is prevented by | the countdown lasts
 * -------------------------------+------------------------------+---------------------------------------------------
 * an ordinary one                | the period's record          | the wait time and two lease times, 70 s by default
 * LockedJob with permits, or on  | the minimum hold of the lock | half of that hold, but at least the wait time
 *   a store that keeps no notes  |                              |
 * an annotation with holdAtLeast | that hold, on an instance    | half of that hold, and no event extends it
 *                                |   that records no periods    |
 * </pre>
 *
 * <p>Of the two lease times, one is for an outage. The other lets a <em>lost grant</em> expire: if the store grants the
 * lock but its reply is lost, the lock stays held for a lease time. The unused half of a hold covers clock skew.
 *
 * <p>Waiting for a lost grant may leave too little time for what follows, so two events restart the countdown: the
 * start of the claim, and another lost reply directly after that wait.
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
 * </pre>
 */
final class RetryWindow {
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
    private volatile Duration pause = Duration.ZERO;

    /** One pause before the next period, because a scheduler omits a call while the previous one is running. */
    private volatile long deadlineMillis;

    // Guarded by this
    private long startedNanos;
    private long elapsedAtSuspensionNanos;
    private boolean hasStartedClaim;
    private @Nullable Event previousAttempt;

    /** @param period the start of the call's period, in epoch milliseconds */
    RetryWindow(ScheduledJob job, long period) {
        this.job = job;
        this.length = length(job);
        this.startedNanos = nanos();
        endWith(period);
    }

    /** Sets the call's period, which changes if its first attempt lasts into a later one. */
    void endWith(long period) {
        long end = job.periods.next(period);
        pause = min(job.locks.options().maxBackOff(), Duration.ofMillis(Math.max(1, (end - period) / 10)));
        deadlineMillis = end - pause.toMillis();
    }

    private static Duration length(ScheduledJob job) {
        LockRequest request = job.request;
        if (hasAnnotatedHold(job)) {
            return request.holdAtLeast().orElseThrow().dividedBy(2);
        }
        if (job.kind instanceof JobKind.Every every && !job.recordsPeriods()) {
            Duration half = every.minimumHold().dividedBy(2);
            return half.compareTo(request.waitTime()) > 0 ? half : request.waitTime();
        }
        return request.waitTime().plus(request.leaseTime().multipliedBy(2));
    }

    private static boolean hasAnnotatedHold(ScheduledJob job) {
        return job.kind instanceof JobKind.Annotated
                && job.request.holdAtLeast().isPresent();
    }

    synchronized void apply(Event event) {
        if (hasAnnotatedHold(job)) {
            return; // an extended window could outlast another instance's hold, and repeat its run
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

    /** Returns the time between two attempts: the client's longest back-off, but at most a tenth of the period. */
    Duration pause() {
        return pause;
    }

    /** Returns the time that is left, which is zero or negative once the window has closed. */
    Duration remaining() {
        return job.host.isClosing().getAsBoolean()
                ? Duration.ZERO
                : min(length.minusNanos(elapsedNanos()), Duration.ofMillis(deadlineMillis - job.now()));
    }

    boolean hasTimeFor(Duration needed) {
        return remaining().compareTo(needed) > 0;
    }

    /** Shortens the request's wait time, so that it ends before the next period. */
    LockRequest limit(LockRequest request) {
        Duration untilDeadline = Duration.ofMillis(Math.max(1, deadlineMillis - job.now()));
        return request.waitTime(min(request.waitTime(), untilDeadline));
    }

    private synchronized long elapsedNanos() {
        return nanos() - startedNanos;
    }

    private long nanos() {
        return job.clock.now(TimeUnit.NANOSECONDS);
    }

    static Duration min(Duration one, Duration other) {
        return one.compareTo(other) < 0 ? one : other;
    }
}
