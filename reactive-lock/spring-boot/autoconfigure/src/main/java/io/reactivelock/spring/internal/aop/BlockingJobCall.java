package io.reactivelock.spring.internal.aop;

import io.reactivelock.Lease;
import io.reactivelock.LockRequest;
import io.reactivelock.blocking.internal.BlockingCalls;
import io.reactivelock.blocking.internal.ThreadLeases;
import io.reactivelock.fencing.FencingGuard;
import io.reactivelock.fencing.GrantRetry;
import io.reactivelock.recipes.internal.BlockingJob;
import io.reactivelock.spring.internal.pools.FencedPools;
import io.reactivelock.spring.internal.scheduling.PeriodicJob;
import java.util.Optional;
import org.springframework.transaction.support.TransactionSynchronizationManager;
import reactor.core.Disposable;
import reactor.core.Disposables;
import reactor.core.publisher.Mono;

/** A call of a blocking {@code oncePerPeriod} method. Used only if {@code reactive-lock-recipes} is present. */
record BlockingJobCall(BlockingLockExecutor executor, LockRequest request) implements BlockingJob.Fence {
    Optional<Object> run(PeriodicJob job, Object proxy, ThreadLeases.Call<Optional<Object>, Throwable> work)
            throws Throwable {
        return new BlockingJob<Throwable>(job.runner(), executor::execute, this, request, work)
                .run(job.retries().resume(), trigger -> job.retries().reschedule(trigger, proxy));
    }

    /** Does nothing inside a transaction, where waiting for a second connection could deadlock the pool. */
    @Override
    public Mono<Void> advance(Lease lease) {
        FencedPools pools = executor.pools();
        if (pools == null
                || !BlockingLockExecutor.HAS_JDBC
                || TransactionSynchronizationManager.isActualTransactionActive()
                || TransactionSynchronizationManager.isSynchronizationActive()) {
            return Mono.empty();
        }
        return executor.guard()
                .filter(guard -> !lease.hasAdvanced(guard.fence()) && AdvancingClients.isFenced(guard, pools))
                .flatMap(guard -> guard.advance(lease.name(), lease.token())
                        .onErrorMap(GrantRetry.first(request, guard.options())::advanceFailed));
    }

    @Override
    public Disposable retryCheckout(Lease lease, Mono<Boolean> recovery) {
        FencingGuard guard =
                BlockingCalls.awaitUninterruptibly(executor.guard()).orElse(null);
        FencedPools pools = executor.pools();
        Disposable.Composite retries = Disposables.composite();
        if (guard != null && pools != null) {
            AdvancingClients.fencesOf(guard, pools)
                    .forEach(fence -> retries.add(fence.retryCheckout(lease.token(), recovery)));
        }
        return retries;
    }
}
