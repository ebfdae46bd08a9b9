package io.reactivelock.recipes.internal;

import io.reactivelock.Lease;
import io.reactivelock.LockRequest;
import io.reactivelock.blocking.BlockingLockClient.Work;
import io.reactivelock.blocking.internal.BlockingCalls;
import io.reactivelock.blocking.internal.ThreadLeases;
import io.reactivelock.fencing.StaleTokenException;
import io.reactivelock.shared.internal.RefusedGrantException;
import java.util.Optional;
import java.util.concurrent.CancellationException;
import java.util.function.Function;
import reactor.core.publisher.Mono;

/**
 * One call of a blocking {@link JobMethod}. Its retries and its work stay on the caller's thread. It needs the optional
 * dependency {@code reactive-lock-blocking}.
 *
 * @param advance advances the fence of a lease, if the scope leaves that to the work's first statement
 */
public record BlockingJob<E extends Throwable>(
        JobMethod job,
        Scope<E> scope,
        Function<Lease, Mono<Void>> advance,
        LockRequest request,
        ThreadLeases.Call<Optional<Object>, E> work) {
    /** Tries once to acquire a lock, and runs work under it. */
    @FunctionalInterface
    public interface Scope<E extends Throwable> {
        /** Returns empty if the lock is held. */
        Optional<Object> run(LockRequest request, Work<Optional<Object>, E> work) throws E;
    }

    /** Returns empty for a skipped call. */
    public Optional<Object> run() throws E {
        if (!job.enter()) {
            return Optional.empty();
        }
        try {
            return runAndRecord(job.schedule().trigger());
        } finally {
            job.calls().leave();
        }
    }

    private Optional<Object> runAndRecord(JobTrigger trigger) throws E {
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

    private Optional<Object> attempt(JobTrigger trigger) throws E {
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
    private Optional<Object> runAboveFence(JobTrigger trigger, LockRequest terms, boolean mayRepeat) throws E {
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

    private Optional<Object> runIfClaimed(JobTrigger trigger, Lease lease) throws E {
        if (!BlockingCalls.awaitUninterruptibly(trigger.claim(lease, advance.apply(lease)))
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
