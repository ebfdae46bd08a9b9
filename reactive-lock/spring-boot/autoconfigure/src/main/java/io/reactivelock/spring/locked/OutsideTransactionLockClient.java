package io.reactivelock.spring.locked;

import io.reactivelock.DelegatingLockClient;
import io.reactivelock.Lease;
import io.reactivelock.LockClient;
import io.reactivelock.LockRequest;
import io.reactivelock.shared.internal.KnownTurns;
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
 * Client that rejects {@code withLock} and its variants inside a Spring transaction. They would release the lock before
 * the commit, so the next holder would read old data. Each waiter would also occupy a pooled connection that the holder
 * needs. {@code acquire} and {@code tryAcquire} are allowed, because their lease can outlive the transaction. A
 * re-entry is allowed too, because the outer lease goes on, and so is a method that has its own transaction.
 */
final class OutsideTransactionLockClient extends DelegatingLockClient {
    OutsideTransactionLockClient(LockClient locks) {
        super(locks);
    }

    @Override
    public Mono<Lease> acquire(LockRequest request) {
        return locks().acquire(request).contextWrite(OutsideTransactionLockClient::withBranch);
    }

    @Override
    public Mono<Lease> tryAcquire(LockRequest request) {
        return locks().tryAcquire(request).contextWrite(OutsideTransactionLockClient::withBranch);
    }

    @Override
    public <T> Mono<T> withLock(LockRequest request, Function<? super Lease, ? extends Mono<? extends T>> work) {
        return one(request, false, locks().withLock(request, work));
    }

    @Override
    public <T> Mono<T> tryWithLock(LockRequest request, Function<? super Lease, ? extends Mono<? extends T>> work) {
        return one(request, true, locks().tryWithLock(request, work));
    }

    @Override
    public <T> Flux<T> withLockMany(
            LockRequest request, Function<? super Lease, ? extends Publisher<? extends T>> work) {
        return many(request, false, locks().withLockMany(request, work));
    }

    @Override
    public <T> Flux<T> tryWithLockMany(
            LockRequest request, Function<? super Lease, ? extends Publisher<? extends T>> work) {
        return many(request, true, locks().tryWithLockMany(request, work));
    }

    private <T> Mono<T> one(LockRequest request, boolean isSingleTry, Mono<T> call) {
        return Mono.deferContextual(context -> {
                    Mono<Lease> turn = turn(context, request, isSingleTry);
                    return turn == null ? call : turn.flatMap(kept -> call.contextWrite(kept::putInto));
                })
                .contextWrite(OutsideTransactionLockClient::withBranch);
    }

    private <T> Flux<T> many(LockRequest request, boolean isSingleTry, Flux<T> call) {
        return Flux.deferContextual(context -> {
                    Mono<Lease> turn = turn(context, request, isSingleTry);
                    return turn == null ? call : turn.flatMapMany(kept -> call.contextWrite(kept::putInto));
                })
                .contextWrite(OutsideTransactionLockClient::withBranch);
    }

    /** A transaction shares its context with those that it suspends, as blocking transactions share their thread. */
    private static Context withBranch(Context context) {
        TransactionContext transaction = ReactiveTransactionPolicy.current(context);
        return transaction == null ? context : KnownTurns.inBranch(context, transaction);
    }

    /** Returns the turn that a re-entry must use, or a refusal, or null if no transaction concerns the call. */
    private @Nullable Mono<Lease> turn(ContextView context, LockRequest request, boolean isSingleTry) {
        TransactionContext transaction = ReactiveTransactionPolicy.current(context);
        if (transaction == null) {
            return null;
        }
        Lease outer =
                request.isReentrant() ? Lease.current(context, request.name()).orElse(null) : null;
        if (outer != null && outer.isValid()) {
            TransactionBoundLease kept =
                    keptTurn(new TransactionSynchronizationManager(transaction), transaction, outer);
            return kept == null ? null : kept.lease(locks(), request, isSingleTry);
        }
        if (!transaction.isActualTransactionActive() || ReactiveTransactionPolicy.isAdmitted(context)) {
            return null;
        }
        Mono<Lease> refusal = Mono.error(refusal(request.name(), transaction.getCurrentTransactionName()));
        return outer == null ? refusal : outer.failIfLost().then(refusal);
    }

    /** The parallel branches of one transaction share its state, which Spring does not synchronize. */
    private static @Nullable TransactionBoundLease keptTurn(
            TransactionSynchronizationManager transaction, Object state, Lease outer) {
        TransactionBoundLease.Key key = new TransactionBoundLease.Key(outer);
        synchronized (state) {
            if (transaction.getResource(key) instanceof TransactionBoundLease known) {
                return known;
            }
            if (!transaction.isActualTransactionActive() || !transaction.isSynchronizationActive()) {
                return null;
            }
            TransactionBoundLease turn = new TransactionBoundLease(outer);
            transaction.bindResource(key, turn);
            transaction.registerSynchronization(new TransactionSynchronization() {
                @Override
                public Mono<Void> afterCompletion(int status) {
                    return Mono.fromRunnable(() -> {
                        transaction.unbindResourceIfPossible(key);
                        turn.end();
                    });
                }
            });
            return turn;
        }
    }

    /** The filter for idempotent requests opens its transaction before any handler can take a lock. */
    static IllegalTransactionStateException refusal(String lock, @Nullable String transaction) {
        String remedy = "idempotent request".equals(transaction)
                ? "lock in its transaction with TransactionLock or SELECT FOR UPDATE, or take the lock in a WebFilter"
                : "take the lock first, and open the transaction inside it, or give the locked method its own with"
                        + " REQUIRES_NEW";
        return new IllegalTransactionStateException(
                "lock '" + lock + "' would be released before the transaction around it" + " commits"
                        + (transaction == null ? "" : " (" + transaction + ")") + "; " + remedy);
    }

    /** Post-processor that wraps every {@link LockClient} bean in an {@link OutsideTransactionLockClient}. */
    static final class PostProcessor implements BeanPostProcessor {
        @Override
        public Object postProcessAfterInitialization(Object bean, String beanName) {
            return bean instanceof LockClient locks && !(bean instanceof OutsideTransactionLockClient)
                    ? new OutsideTransactionLockClient(locks)
                    : bean;
        }
    }
}
