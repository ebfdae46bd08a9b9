package io.reactivelock.spring.internal.aop;

import io.reactivelock.Lease;
import io.reactivelock.LockRequest;
import io.reactivelock.blocking.BlockingLockClient.Work;
import io.reactivelock.blocking.internal.BlockingCalls;
import io.reactivelock.blocking.internal.ThreadLeases;
import io.reactivelock.fencing.FencingGuard;
import io.reactivelock.fencing.GrantRetry;
import io.reactivelock.recipes.internal.BlockingJob;
import io.reactivelock.recipes.internal.JobTrigger;
import io.reactivelock.shared.internal.RefusedGrantException;
import io.reactivelock.spring.internal.pools.FencedPools;
import io.reactivelock.spring.internal.pools.PoolFence;
import io.reactivelock.spring.internal.scheduling.DatabaseWait;
import io.reactivelock.spring.internal.scheduling.PeriodicJob;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;
import org.springframework.transaction.support.TransactionSynchronizationManager;
import reactor.core.Disposable;
import reactor.core.Exceptions;
import reactor.core.publisher.Mono;

/**
 * A call of a blocking {@code oncePerPeriod} method. On JDBC, the executor leaves the advance to the work's first
 * statement, when the period is already used up, so this class adds the steps of {@link DatabaseWait}. Used only if
 * {@code reactive-lock-recipes} is present.
 */
record BlockingJobCall(BlockingLockExecutor executor, LockRequest request) {
    Optional<Object> run(PeriodicJob job, Object proxy, ThreadLeases.Call<Optional<Object>, Throwable> work)
            throws Throwable {
        BlockingJob.Attempt<Throwable> attempt =
                trigger -> lockAboveFence(trigger, null, lease -> runIfClaimed(job, trigger, lease, work));
        return new BlockingJob<>(job.runner(), attempt)
                .run(job.retries().resume(), trigger -> job.retries().reschedule(trigger, proxy));
    }

    /**
     * Tries the lock, and tries it again for a higher token if the fence rejects one before the claim. (D4)
     *
     * @param retry null until a token is rejected
     */
    private Optional<Object> lockAboveFence(
            JobTrigger trigger, @Nullable GrantRetry retry, Work<Optional<Object>, Throwable> work) throws Throwable {
        LockRequest terms = retry == null ? trigger.limit(request) : retry.request();
        try {
            return executor.execute(terms, work);
        } catch (RefusedGrantException e) {
            if (!trigger.isPending()) {
                throw e;
            }
            GrantRetry rejected = retry == null ? GrantRetry.first(terms, guard().options()) : retry;
            GrantRetry next = rejected.failed(e, again -> again, last -> {
                throw Exceptions.propagate(last);
            });
            return lockAboveFence(trigger, next, work);
        }
    }

    private Optional<Object> runIfClaimed(
            PeriodicJob job, JobTrigger trigger, Lease lease, ThreadLeases.Call<Optional<Object>, Throwable> work)
            throws Throwable {
        List<PoolFence> pools = poolsToAdvance(lease);
        if (pools.isEmpty()) {
            return BlockingJob.ifClaimed(job.runner(), trigger.claim(lease), work);
        }
        AtomicReference<@Nullable Mono<Boolean>> postponed = new AtomicReference<>();
        Mono<Void> firstAdvance = job.databaseWait().tryAdvance(trigger, lease, advance(lease), postponed::set);
        return BlockingJob.<Throwable>ifClaimed(job.runner(), trigger.claim(lease, firstAdvance), () -> {
            Mono<Boolean> wait = postponed.get();
            return wait == null ? work.run() : runWithWait(pools, lease, wait, work);
        });
    }

    /** Runs the work, and lets the pools wait for the database if they have no connection for it. */
    private static Optional<Object> runWithWait(
            List<PoolFence> pools, Lease lease, Mono<Boolean> wait, ThreadLeases.Call<Optional<Object>, Throwable> work)
            throws Throwable {
        List<Disposable> retries = pools.stream()
                .map(pool -> pool.retryCheckout(lease.token(), wait))
                .toList();
        try {
            return work.run();
        } finally {
            retries.forEach(Disposable::dispose);
        }
    }

    /** Returns none inside a transaction, where waiting for a second connection could deadlock the pool. */
    private List<PoolFence> poolsToAdvance(Lease lease) {
        FencedPools pools = executor.pools();
        if (pools == null
                || !BlockingLockExecutor.HAS_JDBC
                || TransactionSynchronizationManager.isActualTransactionActive()
                || TransactionSynchronizationManager.isSynchronizationActive()) {
            return List.of();
        }
        return BlockingCalls.awaitUninterruptibly(executor.guard())
                .filter(guard -> !lease.hasAdvanced(guard.fence()))
                .map(guard -> AdvancingClients.fencesOf(guard, pools).toList())
                .orElse(List.of());
    }

    private Mono<Void> advance(Lease lease) {
        return executor.guard()
                .filter(guard -> !lease.hasAdvanced(guard.fence()))
                .flatMap(guard -> guard.advance(lease.name(), lease.token())
                        .onErrorMap(GrantRetry.first(request, guard.options())::advanceFailed));
    }

    private FencingGuard guard() {
        return BlockingCalls.awaitUninterruptibly(executor.guard()).orElseThrow();
    }
}
