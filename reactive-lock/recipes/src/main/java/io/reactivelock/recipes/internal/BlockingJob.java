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
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import reactor.core.Disposable;
import reactor.core.Disposables;
import reactor.core.publisher.Mono;

/**
 * One call of a blocking {@link JobMethod}, whose work stays on the caller's thread. It needs the optional dependency
 * {@code reactive-lock-blocking}.
 */
public record BlockingJob<E extends Throwable>(
        JobMethod job, Scope<E> scope, Fence fence, LockRequest request, ThreadLeases.Call<Optional<Object>, E> work) {
    /** Tries once to acquire a lock, and runs work under it. */
    @FunctionalInterface
    public interface Scope<E extends Throwable> {
        /** Returns empty if the lock is held. */
        Optional<Object> run(LockRequest request, Work<Optional<Object>, E> work) throws E;
    }

    /** The fence of a scope that leaves its advance to the work's first statement. */
    @FunctionalInterface
    public interface Fence {
        Mono<Void> advance(Lease lease);

        /**
         * Lets the lease's work repeat one failed request for a connection, until the result is disposed.
         *
         * @param recovery waits for the database, and emits whether it is back
         */
        default Disposable retryCheckout(Lease lease, Mono<Boolean> recovery) {
            return Disposables.disposed();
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
                result = attempt(trigger);
                if (trigger.isPending() && trigger.isRetrying() && reschedule.test(trigger)) {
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
        if (!BlockingCalls.awaitUninterruptibly(trigger.claim(lease, fence.advance(lease)))
                .orElseThrow()) {
            return Optional.empty();
        }
        Optional<Disposable> retry = trigger.pendingAdvance().map(recovery -> fence.retryCheckout(lease, recovery));
        try {
            return work.run();
        } catch (Throwable e) {
            job.warnOfUnfinishedRun(e);
            throw e;
        } finally {
            retry.ifPresent(Disposable::dispose);
        }
    }
}
