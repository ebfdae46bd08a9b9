package io.reactivelock.recipes.internal;

import io.reactivelock.blocking.internal.BlockingCalls;
import io.reactivelock.blocking.internal.ThreadLeases;
import java.util.Optional;
import java.util.concurrent.CancellationException;
import java.util.function.Supplier;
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
 * after an attempt, the trigger | meaning                                                | the call
 * ------------------------------+--------------------------------------------------------+--------------------
 * is not pending                | the work has run, or the period had run already        | ends
 * is pending                    | the lock is held, and no earlier attempt has failed    | is skipped, and ends
 * is pending, and needs a retry | the attempt has failed, or found the lock held after a | retries
 *                               |   failure, so that the holder may be this call         |
 * </pre>
 *
 * <p>{@link #runAndEnd} applies the table. A call can be its own holder if the store granted it the lock, but the reply
 * was lost. To retry, the call offers its trigger to the {@link Rescheduler}, and returns if that accepts. Otherwise it
 * pauses on its thread. It is skipped if another instance has recorded the period by then, and throws the last failure
 * if the time for retries is over. It throws at once if the work has failed, or a retry cannot help.
 *
 * <p>Only the trigger knows how a call has ended. Each method returns the work's value, and is empty without one.
 *
 * <p>This class needs the optional dependency {@code reactive-lock-blocking}. {@link ScheduledJob#run} is its
 * counterpart for reactive work.
 */
public record BlockingJob<E extends Throwable>(JobMethod job, Attempt<E> attempt, Rescheduler rescheduler) {
    /** The framework's way to take the job's lock. */
    @FunctionalInterface
    public interface Attempt<E extends Throwable> {
        /** Tries the lock once, and calls {@link #runIfClaimed} under it. */
        Optional<Object> run(JobTrigger trigger) throws E;
    }

    /** Moves a retry to a later task, so that the scheduler's thread is free in the meantime. */
    @FunctionalInterface
    public interface Rescheduler {
        /** Leaves all retries to the caller's thread. */
        Rescheduler NONE = trigger -> false;

        /** Returns true if it takes the trigger. It must then pass it to {@link #resume}, or end it. */
        boolean tryReschedule(JobTrigger trigger);
    }

    /** Starts a call with a new trigger. A shutdown waits for the call, from entering until leaving. */
    public Optional<Object> start() throws E {
        return job.tryEnter(Context.empty()) ? runAndLeave(job.schedule()::trigger) : Optional.empty();
    }

    /** Continues a call whose trigger the rescheduler has taken. At shutdown, its run counts as missed. */
    public Optional<Object> resume(JobTrigger trigger) throws E {
        return job.tryReenter(trigger) ? runAndLeave(() -> trigger) : Optional.empty();
    }

    private Optional<Object> runAndLeave(Supplier<JobTrigger> trigger) throws E {
        try {
            return runAndEnd(trigger.get());
        } finally {
            job.calls().leave();
        }
    }

    /** Ends the trigger, which logs, counts and stores the outcome, unless the rescheduler has taken it. */
    private Optional<Object> runAndEnd(JobTrigger trigger) throws E {
        Optional<Object> value = Optional.empty();
        try {
            if (job.schedule().hasGivenPeriod()) {
                await(trigger.skipIfRecorded());
            }
            while (trigger.isPending()) {
                value = attemptOnce(trigger);
                if (trigger.needsRetry() && rescheduler.tryReschedule(trigger)) {
                    return Optional.empty();
                }
                if (trigger.isPending()) {
                    await(trigger.afterAttempt());
                }
            }
        } catch (Throwable e) {
            BlockingCalls.awaitUninterruptibly(trigger.end(e));
            throw e;
        }
        BlockingCalls.awaitUninterruptibly(trigger.end(null));
        return value;
    }

    private Optional<Object> attemptOnce(JobTrigger trigger) throws E {
        try {
            return attempt.run(trigger);
        } catch (RuntimeException e) {
            if (trigger.tryRecover(e)) { // false once the work has started
                return Optional.empty();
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
     * The part of an {@link Attempt} that runs under the lock.
     *
     * @param claim the trigger's {@link JobTrigger#claim claim}, which emits whether the work may run
     * @param work calls the method, and returns its value if it has one
     */
    public static <E extends Throwable> Optional<Object> runIfClaimed(
            JobMethod job, JobTrigger trigger, Mono<Boolean> claim, ThreadLeases.Call<Optional<Object>, E> work)
            throws E {
        if (!BlockingCalls.awaitUninterruptibly(claim).orElseThrow()) {
            return Optional.empty();
        }
        try {
            Optional<Object> value = trigger.nested.within(work::run);
            BlockingCalls.awaitUninterruptibly(trigger.finish());
            return value;
        } catch (Throwable e) {
            job.warnOfUnfinishedRun(trigger, e);
            throw e;
        }
    }
}
