package io.reactivelock.spring.locked;

import io.reactivelock.Lease;
import io.reactivelock.LockRequest;
import io.reactivelock.blocking.internal.BlockingCalls;
import io.reactivelock.blocking.internal.ThreadLeases;
import io.reactivelock.fencing.StaleTokenException;
import io.reactivelock.recipes.internal.JobTrigger;
import io.reactivelock.shared.internal.RefusedGrantException;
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
            return runAboveFence(trigger, trigger.limit(request), true);
        } catch (RuntimeException e) {
            if (!trigger.recoversFrom(e)) {
                throw e;
            }
            return Optional.empty();
        }
    }

    /** Acquires the lock once more if the fence rejects the token before the period is recorded. */
    private Optional<Object> runAboveFence(JobTrigger trigger, LockRequest terms, boolean mayRepeat) throws Throwable {
        try {
            return scope.run(terms, lease -> runIfClaimed(trigger, lease));
        } catch (RefusedGrantException e) {
            if (!(e.getCause() instanceof StaleTokenException stale) || !trigger.isPending()) {
                throw e;
            }
            if (!mayRepeat) {
                throw stale;
            }
            return runAboveFence(trigger, terms.tokenAbove(stale.highest()), false);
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
        if (!BlockingCalls.awaitUninterruptibly(trigger.claim(lease, scope.deferredAdvance(request, lease)))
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
