package io.reactivelock.recipes.internal;

import io.reactivelock.blocking.internal.BlockingCalls;
import io.reactivelock.blocking.internal.ThreadLeases;
import java.util.Optional;
import java.util.concurrent.CancellationException;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import reactor.core.publisher.Mono;

/**
 * One call of a blocking {@link JobMethod}. It drives a {@link JobTrigger} on the caller's thread, as
 * {@link ScheduledJob#run} does for reactive work. It needs the optional dependency {@code reactive-lock-blocking}.
 */
public record BlockingJob<E extends Throwable>(JobMethod job, Attempt<E> attempt) {
    /** Tries the lock once, and calls {@link #ifClaimed} under it. */
    @FunctionalInterface
    public interface Attempt<E extends Throwable> {
        /** Returns empty if the lock is held. */
        Optional<Object> run(JobTrigger trigger) throws E;
    }

    /** Runs the work if the trigger's {@link JobTrigger#claim claim} succeeds, and returns empty otherwise. */
    public static <E extends Throwable> Optional<Object> ifClaimed(
            JobMethod job, Mono<Boolean> claim, ThreadLeases.Call<Optional<Object>, E> work) throws E {
        if (!BlockingCalls.awaitUninterruptibly(claim).orElseThrow()) {
            return Optional.empty();
        }
        try {
            return work.run();
        } catch (Throwable e) {
            job.warnOfUnfinishedRun(e);
            throw e;
        }
    }

    /** Retries on the caller's thread. Returns empty for a skipped call. */
    public Optional<Object> run() throws E {
        return run(null, trigger -> false);
    }

    /**
     * Returns empty for a skipped or rescheduled call.
     *
     * @param resumed the trigger that this call continues, or null to start one
     * @param reschedule returns true if it takes over a trigger that needs a retry, and must then continue or end it
     */
    public Optional<Object> run(@Nullable JobTrigger resumed, Predicate<JobTrigger> reschedule) throws E {
        if (resumed == null ? !job.enter() : !job.enter(resumed)) {
            return Optional.empty();
        }
        try {
            return runAndRecord(resumed == null ? job.schedule().trigger() : resumed, reschedule);
        } finally {
            job.calls().leave();
        }
    }

    private Optional<Object> runAndRecord(JobTrigger trigger, Predicate<JobTrigger> reschedule) throws E {
        Optional<Object> result;
        try {
            do {
                result = attemptOnce(trigger);
                if (trigger.needsRetry() && reschedule.test(trigger)) {
                    return result;
                }
            } while (trigger.isPending() && awaitRetry(trigger));
        } catch (Throwable e) {
            BlockingCalls.awaitUninterruptibly(trigger.end(e));
            throw e;
        }
        BlockingCalls.awaitUninterruptibly(trigger.end(null));
        return result;
    }

    private Optional<Object> attemptOnce(JobTrigger trigger) throws E {
        try {
            return attempt.run(trigger);
        } catch (RuntimeException e) {
            if (!trigger.recoversFrom(e)) {
                throw e;
            }
            return Optional.empty();
        }
    }

    private boolean awaitRetry(JobTrigger trigger) {
        try {
            BlockingCalls.await(trigger.afterAttempt());
            return trigger.isPending();
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new CancellationException("interrupted while waiting for lock '"
                    + job.schedule().request.name() + "'");
        }
    }
}
