package io.reactivelock.spring.internal.transaction;

import io.reactivelock.DelegatingLockClient;
import io.reactivelock.Lease;
import io.reactivelock.LockClient;
import io.reactivelock.LockRequest;
import io.reactivelock.shared.internal.tokens.KnownTurns;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.reactivestreams.Publisher;
import org.springframework.beans.factory.config.BeanPostProcessor;
import org.springframework.transaction.IllegalTransactionStateException;
import org.springframework.transaction.reactive.TransactionContext;
import org.springframework.transaction.reactive.TransactionSynchronization;
import org.springframework.transaction.reactive.TransactionSynchronizationManager;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;
import reactor.util.context.Context;
import reactor.util.context.ContextView;

/**
 * Rejects {@code withLock} and its variants inside a reactive transaction. The lock would be released before the
 * commit, so the next holder could read stale data.
 *
 * <p>Three cases are allowed: {@code acquire} and {@code tryAcquire}, whose lease can outlive the transaction; a nested
 * call for a lock that is already held; and a method that {@link ReactiveTransactionPolicy} allows.
 */
final class ReactiveTransactionAwareLockClient extends DelegatingLockClient {
    ReactiveTransactionAwareLockClient(LockClient locks) {
        super(locks);
    }

    @Override
    public Mono<Lease> acquire(LockRequest request) {
        return locks().acquire(request).contextWrite(ReactiveTransactionAwareLockClient::identifyCaller);
    }

    @Override
    public Mono<Lease> tryAcquire(LockRequest request) {
        return locks().tryAcquire(request).contextWrite(ReactiveTransactionAwareLockClient::identifyCaller);
    }

    @Override
    public <T> Mono<T> withLock(LockRequest request, Function<? super Lease, ? extends Mono<? extends T>> work) {
        return applyPolicy(request, false, locks().withLock(request, work));
    }

    @Override
    public <T> Mono<T> tryWithLock(LockRequest request, Function<? super Lease, ? extends Mono<? extends T>> work) {
        return applyPolicy(request, true, locks().tryWithLock(request, work));
    }

    @Override
    public <T> Flux<T> withLockMany(
            LockRequest request, Function<? super Lease, ? extends Publisher<? extends T>> work) {
        return applyPolicy(request, false, locks().withLockMany(request, work));
    }

    @Override
    public <T> Flux<T> tryWithLockMany(
            LockRequest request, Function<? super Lease, ? extends Publisher<? extends T>> work) {
        return applyPolicy(request, true, locks().tryWithLockMany(request, work));
    }

    private <T> Mono<T> applyPolicy(LockRequest request, boolean isSingleTry, Mono<T> call) {
        return Mono.deferContextual(context -> {
                    Mono<Lease> bound = transactionLease(context, request, isSingleTry);
                    return bound == null ? call : bound.flatMap(lease -> call.contextWrite(lease::putInto));
                })
                .contextWrite(ReactiveTransactionAwareLockClient::identifyCaller);
    }

    private <T> Flux<T> applyPolicy(LockRequest request, boolean isSingleTry, Flux<T> call) {
        return Flux.deferContextual(context -> {
                    Mono<Lease> bound = transactionLease(context, request, isSingleTry);
                    return bound == null ? call : bound.flatMapMany(lease -> call.contextWrite(lease::putInto));
                })
                .contextWrite(ReactiveTransactionAwareLockClient::identifyCaller);
    }

    /** Marks calls that share a {@code TransactionContext} as one caller, like blocking calls on one thread. */
    private static Context identifyCaller(Context context) {
        TransactionContext transaction = ReactiveTransactionPolicy.current(context);
        return transaction == null ? context : KnownTurns.inBranch(context, transaction);
    }

    /**
     * Returns the transaction-bound lease for a nested call, an error if locking is not allowed, or null if the call
     * can proceed unchanged.
     */
    private @Nullable Mono<Lease> transactionLease(ContextView context, LockRequest request, boolean isSingleTry) {
        TransactionContext transaction = ReactiveTransactionPolicy.current(context);
        if (transaction == null) {
            return null;
        }
        Lease outer =
                request.isReentrant() ? Lease.current(context, request.name()).orElse(null) : null;
        if (outer != null && outer.isValid()) {
            TransactionBoundLease lease =
                    bindLease(new TransactionSynchronizationManager(transaction), transaction, outer);
            return lease == null ? null : lease.acquire(locks(), request, isSingleTry);
        }
        if (!transaction.isActualTransactionActive() || ReactiveTransactionPolicy.isLockingAllowed(context)) {
            return null;
        }
        Mono<Lease> rejection =
                Mono.error(lockInsideTransaction(request.name(), transaction.getCurrentTransactionName()));
        return outer == null ? rejection : outer.failIfLost().then(rejection);
    }

    /** Synchronizes on the transaction's state, which concurrent nested calls share and Spring does not guard. */
    private static @Nullable TransactionBoundLease bindLease(
            TransactionSynchronizationManager transaction, Object state, Lease outer) {
        TransactionBoundLease.Key key = new TransactionBoundLease.Key(outer);
        synchronized (state) {
            if (transaction.getResource(key) instanceof TransactionBoundLease existing) {
                return existing;
            }
            if (!transaction.isActualTransactionActive() || !transaction.isSynchronizationActive()) {
                return null;
            }
            TransactionBoundLease bound = new TransactionBoundLease(outer);
            transaction.bindResource(key, bound);
            transaction.registerSynchronization(new TransactionSynchronization() {
                @Override
                public Mono<Void> afterCompletion(int status) {
                    return Mono.fromRunnable(() -> {
                        transaction.unbindResourceIfPossible(key);
                        bound.release();
                    });
                }
            });
            return bound;
        }
    }

    /** Creates the exception. An idempotent request gets different advice, because a filter opens its transaction. */
    static IllegalTransactionStateException lockInsideTransaction(String lock, @Nullable String transaction) {
        String advice = "idempotent request".equals(transaction)
                ? "lock in its transaction with TransactionLock or SELECT FOR UPDATE, or take the lock in a WebFilter"
                : "take the lock first and open the transaction inside it, or use REQUIRES_NEW on the locked method";
        return new IllegalTransactionStateException(
                "lock '" + lock + "' would be released before the transaction around it" + " commits"
                        + (transaction == null ? "" : " (" + transaction + ")") + "; " + advice);
    }

    /** Decorates every {@link LockClient} bean. */
    static final class PostProcessor implements BeanPostProcessor {
        @Override
        public Object postProcessAfterInitialization(Object bean, String beanName) {
            return bean instanceof LockClient locks && !(bean instanceof ReactiveTransactionAwareLockClient)
                    ? new ReactiveTransactionAwareLockClient(locks)
                    : bean;
        }
    }
}
