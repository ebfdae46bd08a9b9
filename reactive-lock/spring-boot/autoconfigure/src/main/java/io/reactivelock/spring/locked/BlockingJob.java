package io.reactivelock.spring.locked;

import io.reactivelock.Lease;
import io.reactivelock.LockRequest;
import io.reactivelock.blocking.internal.BlockingCalls;
import io.reactivelock.blocking.internal.ThreadLeases;
import io.reactivelock.recipes.internal.JobTrigger;
import java.util.Optional;
import java.util.concurrent.CancellationException;

/** One call of a blocking {@link PeriodicJob}. Its retries and its work stay on the caller's thread. */
record BlockingJob(
        PeriodicJob job,
        BlockingScope scope,
        LockRequest request,
        ThreadLeases.Call<Optional<Object>, Throwable> work) {
    /** Returns empty for a skipped call. */
    Optional<Object> run() throws Throwable {
        if (!job.enter()) {
            return Optional.empty();
        }
        try {
            return runAndRecord(job.schedule().trigger());
        } finally {
            job.calls().leave();
        }
    }

    private Optional<Object> runAndRecord(JobTrigger trigger) throws Throwable {
        Optional<Object> result;
        try {
            do {
                result = attempt(trigger);
            } while (trigger.isPending() && awaitRetry(trigger));
        } catch (Throwable e) {
            BlockingCalls.awaitUninterruptibly(trigger.end(e));
            throw e;
        }
        BlockingCalls.awaitUninterruptibly(trigger.end(null));
        return result;
    }

    private Optional<Object> attempt(JobTrigger trigger) throws Throwable {
        try {
            return scope.run(trigger.limit(request), lease -> runIfClaimed(trigger, lease));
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
            throw new CancellationException("interrupted while waiting for lock '" + request.name() + "'");
        }
    }

    private Optional<Object> runIfClaimed(JobTrigger trigger, Lease lease) throws Throwable {
        if (!BlockingCalls.awaitUninterruptibly(trigger.claim(lease, scope.deferredAdvance(lease)))
                .orElseThrow()) {
            return Optional.empty();
        }
        try {
            return work.run();
        } catch (Throwable e) {
            job.warnOfUnfinishedRun(e);
            throw e;
        }
    }
}
