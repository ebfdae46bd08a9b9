package io.reactivelock.spring.internal.transaction;

import io.reactivelock.Lease;
import io.reactivelock.LockClient;
import io.reactivelock.LockRequest;
import io.reactivelock.LockTimeoutException;
import io.reactivelock.shared.internal.framework.TransactionLocks;
import io.reactivelock.shared.internal.framework.TransactionWaiters;
import io.reactivelock.shared.internal.tokens.JointRelease;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CopyOnWriteArraySet;
import java.util.stream.Collectors;
import org.springframework.transaction.IllegalTransactionStateException;
import org.springframework.transaction.reactive.TransactionContext;
import org.springframework.transaction.reactive.TransactionSynchronization;
import org.springframework.transaction.reactive.TransactionSynchronizationManager;
import reactor.core.publisher.Mono;

/**
 * Keeps the locks that were taken inside a reactive transaction. The calls of one lock re-enter its lease, and so run
 * one at a time. Thread-safe. (A23)
 */
final class ReactiveKeeper implements TransactionSynchronization {
    private final TransactionContext state;
    private final TransactionLocks locks = new TransactionLocks();
    private final Map<String, Mono<Lease>> pending = new HashMap<>();
    private final List<Runnable> endActions = new CopyOnWriteArrayList<>();
    private final WaitOrder waits = new WaitOrder();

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
                            isSingleTry ? client.tryAcquire(request) : waits.acquire(client, request));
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
                        .map(callback -> equals(callback) ? this : new WatchedCallback(callback, end()))
                        .collect(Collectors.toCollection(CopyOnWriteArraySet::new)));
            }
        });
    }

    @Override
    public Mono<Void> afterCompletion(int status) {
        return end();
    }

    /**
     * Releases the locks, unless that has happened. The rollback of a fenced connection calls it too, because Spring can
     * lose a transaction's callbacks after a cancellation inside {@code REQUIRES_NEW} (spring-framework#32115).
     */
    Mono<Void> end() {
        return locks.end().then(Mono.fromRunnable(() -> endActions.forEach(Runnable::run)));
    }
}
