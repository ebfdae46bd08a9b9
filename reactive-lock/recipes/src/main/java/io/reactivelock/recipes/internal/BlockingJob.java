package io.reactivelock.recipes.internal;

import io.reactivelock.blocking.internal.BlockingCalls;
import io.reactivelock.blocking.internal.ThreadLeases;
import io.reactivelock.recipes.internal.BlockingJob.Result.Status;
import java.util.Optional;
import java.util.concurrent.CancellationException;
import org.jspecify.annotations.Nullable;
import reactor.core.publisher.Mono;
import reactor.util.context.Context;

/**
 * Calls a blocking scheduled method on the caller's thread, unless its period has already run on some instance.
 *
 * <p>Each scheduled call has a {@link JobTrigger}, which keeps its state and limits its retries. An <em>attempt</em>
 * tries the job's lock once. Under the lock, it <em>claims</em> the period by recording it in the store, and then runs
 * the work. Only what precedes the work is ever retried.
 *
 * <pre>
 * the attempt | meaning                                           | the call
 * ------------+---------------------------------------------------+---------------------------
 * RAN         | it has claimed the period, and run the work       | returns RAN
 * SKIPPED     | it got the lock, but the period has already run   | returns SKIPPED
 * LOCK_HELD   | and no earlier attempt has failed                 | returns SKIPPED
 * LOCK_HELD   | after a failure, so the holder may be this call   | retries
 * FAILED      | before the work, and a retry may help             | retries
 * throws      | the work has failed, or a retry cannot help       | throws the same exception
 * </pre>
 *
 * <p>{@link #attemptUntilDecided} applies the table. A call can be its own holder if the store granted it the lock, but
 * the reply was lost. To retry, the call offers its trigger to the {@link Rescheduler}, and returns RESCHEDULED if that
 * accepts. Otherwise it pauses on its thread. It returns SKIPPED if another instance has recorded the period by then,
 * and throws the last failure if the time for retries is over.
 *
 * <p>This class needs the optional dependency {@code reactive-lock-blocking}. {@link ScheduledJob#run} is its
 * counterpart for reactive work.
 */
public record BlockingJob<E extends Throwable>(JobMethod job, Attempt<E> attempt, Rescheduler rescheduler) {
    /** The framework's way to take the job's lock. */
    @FunctionalInterface
    public interface Attempt<E extends Throwable> {
        /** Tries the lock once. Returns LOCK_HELD, or else the result of {@link #runIfClaimed} under the lock. */
        Result run(JobTrigger trigger) throws E;
    }

    /** Moves a retry to a later task, so that the scheduler's thread is free in the meantime. */
    @FunctionalInterface
    public interface Rescheduler {
        /** Leaves all retries to the caller's thread. */
        Rescheduler NONE = trigger -> false;

        /** Returns true if it takes the trigger. It must then pass it to {@link #resume}, or end it. */
        boolean tryReschedule(JobTrigger trigger);
    }

    /**
     * The result of an attempt, or of the whole call.
     *
     * @param value what the work has returned; always null unless the status is RAN
     */
    public record Result(Status status, @Nullable Object value) {
        public enum Status {
            RAN,
            SKIPPED,
            /** Only for an attempt. */
            LOCK_HELD,
            /** Only for an attempt. */
            FAILED,
            /** Only for a call: a later task continues it. */
            RESCHEDULED,
            /** Only for a call: it has made no attempt, because the application is shutting down. */
            SHUTTING_DOWN
        }

        public static Result of(Status status) {
            return new Result(status, null);
        }
    }

    /** Starts a call with a new trigger. A shutdown waits for the call, from entering until leaving. */
    public Result start() throws E {
        if (!job.tryEnter(Context.empty())) {
            return Result.of(Status.SHUTTING_DOWN);
        }
        try {
            return runAndReport(job.schedule().trigger());
        } finally {
            job.calls().leave();
        }
    }

    /** Continues a call that has returned RESCHEDULED. At shutdown, its run counts as missed. */
    public Result resume(JobTrigger trigger) throws E {
        if (!job.tryReenter(trigger)) {
            return Result.of(Status.SHUTTING_DOWN);
        }
        try {
            return runAndReport(trigger);
        } finally {
            job.calls().leave();
        }
    }

    /** Ends the trigger, which logs, counts and stores the outcome, unless the rescheduler has taken it. */
    private Result runAndReport(JobTrigger trigger) throws E {
        Result result;
        try {
            result = attemptUntilDecided(trigger);
        } catch (Throwable e) {
            BlockingCalls.awaitUninterruptibly(trigger.end(e));
            throw e;
        }
        if (result.status() != Status.RESCHEDULED) {
            BlockingCalls.awaitUninterruptibly(trigger.end(null));
        }
        return result;
    }

    private Result attemptUntilDecided(JobTrigger trigger) throws E {
        if (job.schedule().hasGivenPeriod()) {
            await(trigger.skipIfRecorded());
        }
        while (trigger.isPending()) {
            Result result = attemptOnce(trigger);
            if (result.status() == Status.RAN || result.status() == Status.SKIPPED) {
                return result;
            }
            if (trigger.needsRetry() && rescheduler.tryReschedule(trigger)) {
                return Result.of(Status.RESCHEDULED);
            }
            await(trigger.afterAttempt());
        }
        return Result.of(Status.SKIPPED);
    }

    private Result attemptOnce(JobTrigger trigger) throws E {
        try {
            return attempt.run(trigger);
        } catch (RuntimeException e) {
            if (trigger.tryRecover(e)) { // false once the work has started
                return Result.of(Status.FAILED);
            }
            throw e;
        }
    }

    /** Waits until an attempt is due. If the call is skipped instead, the trigger is no longer pending. */
    private void await(Mono<Void> step) {
        try {
            BlockingCalls.await(step);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new CancellationException("interrupted while waiting for lock '"
                    + job.schedule().request.name() + "'");
        }
    }

    /**
     * The part of an {@link Attempt} that runs under the lock. Returns RAN or SKIPPED.
     *
     * @param claim the trigger's {@link JobTrigger#claim claim}, which emits whether the work may run
     * @param work calls the method, and returns its value if it has one
     */
    public static <E extends Throwable> Result runIfClaimed(
            JobMethod job, JobTrigger trigger, Mono<Boolean> claim, ThreadLeases.Call<Optional<Object>, E> work)
            throws E {
        if (!BlockingCalls.awaitUninterruptibly(claim).orElseThrow()) {
            return Result.of(Status.SKIPPED);
        }
        try {
            Result result =
                    new Result(Status.RAN, trigger.nested.within(work::run).orElse(null));
            BlockingCalls.awaitUninterruptibly(trigger.finish());
            return result;
        } catch (Throwable e) {
            job.warnOfUnfinishedRun(trigger, e);
            throw e;
        }
    }
}
