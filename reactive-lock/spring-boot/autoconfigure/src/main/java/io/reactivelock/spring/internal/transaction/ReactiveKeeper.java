package io.reactivelock.spring.internal.transaction;

import io.reactivelock.Lease;
import io.reactivelock.LockClient;
import io.reactivelock.LockRequest;
import io.reactivelock.LockTimeoutException;
import io.reactivelock.shared.internal.framework.TransactionLocks;
import io.reactivelock.shared.internal.framework.TransactionWaiters;
import io.reactivelock.shared.internal.tokens.JointRelease;
import java.time.Duration;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CopyOnWriteArraySet;
import java.util.concurrent.atomic.AtomicReference;
import java.util.stream.Collectors;
import org.springframework.transaction.IllegalTransactionStateException;
import org.springframework.transaction.reactive.TransactionContext;
import org.springframework.transaction.reactive.TransactionSynchronization;
import org.springframework.transaction.reactive.TransactionSynchronizationManager;
import reactor.core.publisher.Mono;
import reactor.core.scheduler.Scheduler;
import reactor.core.scheduler.Schedulers;

/**
 * Keeps the locks that were taken inside a reactive transaction. The calls of one lock re-enter its lease, and so run
 * one at a time. Thread-safe. (A23)
 */
final class ReactiveKeeper implements TransactionSynchronization {
    private final TransactionContext state;
    private final TransactionLocks locks = new TransactionLocks();
    private final Map<String, Mono<Lease>> pending = new HashMap<>();
    private final List<Runnable> endActions = new CopyOnWriteArrayList<>();

    /** Completes when all the waits that have begun so far have ended. */
    private final AtomicReference<CompletableFuture<?>> waits =
            new AtomicReference<>(CompletableFuture.completedFuture(null));

    private ReactiveKeeper(TransactionContext state) {
        this.state = state;
    }

    /** Returns the keeper of the current transaction. A suspended transaction keeps its locks to itself. */
    static ReactiveKeeper of(TransactionContext state) {
        TransactionSynchronizationManager transaction = new TransactionSynchronizationManager(state);
        synchronized (state) {
            for (TransactionSynchronization callback : transaction.getSynchronizations()) {
                if (callback instanceof ReactiveKeeper keeper) {
                    return keeper;
                }
            }
            ReactiveKeeper first = new ReactiveKeeper(state);
            transaction.registerSynchronization(first);
            return first;
        }
    }

    /**
     * Emits the lease that the transaction has for a request. Parallel calls share one subscription to {@code take}. A
     * single try completes empty if the lock is held, or another call is waiting for it.
     */
    Mono<Lease> reuseOr(LockRequest request, boolean isSingleTry, Mono<Lease> take) {
        return Mono.defer(() -> {
            Mono<Lease> lease = share(request, isSingleTry, take);
            // A waiting caller may have shared another caller's unsuccessful single try, and must then try again.
            return isSingleTry ? lease : lease.switchIfEmpty(reuseOr(request, false, take));
        });
    }

    private synchronized Mono<Lease> share(LockRequest request, boolean isSingleTry, Mono<Lease> take) {
        Mono<Lease> running = pending.get(request.name());
        if (running != null) {
            return isSingleTry ? Mono.empty() : running;
        }
        Lease kept = locks.find(request);
        if (kept != null) {
            return Mono.just(kept);
        }
        Runnable forget = () -> forget(request.name());
        Mono<Lease> first = take.doOnTerminate(forget).doOnCancel(forget).share();
        pending.put(request.name(), first);
        return first;
    }

    private synchronized void forget(String name) {
        pending.remove(name);
    }

    /** Acquires a lease that lasts until the transaction ends. */
    Mono<Lease> acquire(LockClient client, LockRequest request, boolean isSingleTry) {
        return Mono.defer(() -> {
                    locks.requireRoom(request);
                    return TransactionWaiters.keepingConnection(
                            isSingleTry ? client.tryAcquire(request) : inOrder(client, request));
                })
                .doOnNext(lease -> {
                    TransactionLocks.announce(lease, client, false);
                    if (locks.keep(request, lease).getAsBoolean()) { // the transaction has ended during the wait
                        JointRelease.startRelease(lease.release());
                        throw new IllegalTransactionStateException(
                                "lock '" + request.name() + "' was granted after the end of its transaction");
                    }
                })
                .onErrorMap(LockTimeoutException.class, locks::explain);
    }

    /**
     * Waits for one lock at a time, so that a {@code flatMap} over sorted names takes them in that order. A call leaves
     * that order after half of its wait time, and keeps the rest for its own lock.
     */
    private Mono<Lease> inOrder(LockClient client, LockRequest request) {
        CompletableFuture<Boolean> own = new CompletableFuture<>();
        CompletableFuture<?> earlier = waits.getAndSet(own);
        Scheduler clock = client.options().scheduler().orElseGet(Schedulers::parallel);
        Duration half = request.waitTime().dividedBy(2);
        Mono<Lease> acquire = earlier.isDone()
                ? client.acquire(request)
                : Mono.fromFuture(earlier, true)
                        .timeout(half, Mono.empty(), clock)
                        .thenReturn(request.waitTime())
                        .timed(clock)
                        .map(wait -> wait.get().minus(Collections.min(List.of(wait.elapsed(), half))))
                        .flatMap(left -> client.acquire(request.waitTime(left)));
        return acquire.doFinally(_ -> {
            var _ = earlier.thenRun(() -> own.complete(true)); // a cancelled call lets no later one overtake
        });
    }

    /** Runs an idempotent action when the transaction ends. */
    void onEnd(Runnable action) {
        endActions.add(action);
    }

    /** Releases a lease under which nothing has run. */
    Mono<Void> drop(Lease lease) {
        locks.drop(lease);
        return lease.release().onErrorComplete().then();
    }

    @Override
    public Mono<Void> beforeCommit(boolean isReadOnly) {
        return locks.requireHeld();
    }

    /** Spring calls no {@code afterCompletion} if an {@code afterCommit} fails, so each of those is watched. */
    @Override
    public Mono<Void> beforeCompletion() {
        return Mono.fromRunnable(() -> {
            synchronized (state) {
                List<TransactionSynchronization> all =
                        new TransactionSynchronizationManager(state).getSynchronizations();
                state.setSynchronizations(all.stream()
                        .map(callback -> equals(callback) ? this : new Watched(callback, end()))
                        .collect(Collectors.toCollection(CopyOnWriteArraySet::new)));
            }
        });
    }

    @Override
    public Mono<Void> afterCompletion(int status) {
        return end();
    }

    private Mono<Void> end() {
        return locks.end().then(Mono.fromRunnable(() -> endActions.forEach(Runnable::run)));
    }

    /** Another callback of the transaction, in the steps that follow {@code beforeCompletion}. */
    private record Watched(TransactionSynchronization callback, Mono<Void> onFailure)
            implements TransactionSynchronization {
        @Override
        public Mono<Void> afterCommit() {
            return Mono.defer(callback::afterCommit).onErrorResume(error -> onFailure.then(Mono.error(error)));
        }

        @Override
        public Mono<Void> afterCompletion(int status) {
            return callback.afterCompletion(status);
        }
    }
}
