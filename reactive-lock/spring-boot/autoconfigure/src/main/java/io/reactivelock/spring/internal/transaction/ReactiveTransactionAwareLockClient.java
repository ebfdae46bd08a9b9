package io.reactivelock.spring.internal.transaction;

import io.reactivelock.DelegatingLockClient;
import io.reactivelock.Lease;
import io.reactivelock.LockClient;
import io.reactivelock.LockRequest;
import io.reactivelock.shared.internal.framework.ScopedAcquire;
import io.reactivelock.shared.internal.tokens.KnownTurns;
import io.reactivelock.spring.internal.OptionalClasses;
import io.reactivelock.spring.internal.UnfencedLockClient;
import io.reactivelock.spring.internal.pools.R2dbcLeases;
import java.util.Objects;
import java.util.function.BiFunction;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.reactivestreams.Publisher;
import org.springframework.beans.factory.BeanFactory;
import org.springframework.beans.factory.BeanFactoryAware;
import org.springframework.beans.factory.config.BeanPostProcessor;
import org.springframework.transaction.IllegalTransactionStateException;
import org.springframework.transaction.reactive.TransactionContext;
import org.springframework.transaction.reactive.TransactionSynchronizationManager;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;
import reactor.util.context.Context;
import reactor.util.context.ContextView;

/**
 * Fences each lease, and gives those of {@code withLock} and of a {@link ScopedAcquire} to the transaction in which they
 * are taken. A release before the commit would let the next holder read stale data.
 *
 * <p>The transaction does not keep three kinds of lock: those of any other acquire, which their caller
 * releases; one that an outer call already holds; and those of a method that suspends that transaction. Work leaves
 * a {@link ConnectionScope}, which has no transaction.
 */
final class ReactiveTransactionAwareLockClient extends DelegatingLockClient {
    private static final boolean HAS_WEBFLUX = OptionalClasses.has(LateBodies.RESPONSE);

    /** Null if the application has no R2DBC pools that the starter fences. */
    private final @Nullable R2dbcLeases pools;

    ReactiveTransactionAwareLockClient(LockClient locks, @Nullable R2dbcLeases pools) {
        super(locks);
        this.pools = pools;
    }

    @Override
    public Mono<Lease> acquire(LockRequest request) {
        return lease(request, false, locks()::acquire);
    }

    @Override
    public Mono<Lease> tryAcquire(LockRequest request) {
        return lease(request, true, locks()::tryAcquire);
    }

    @Override
    public <T> Mono<T> withLock(LockRequest request, Function<? super Lease, ? extends Mono<? extends T>> work) {
        return one(request, false, work, locks()::withLock);
    }

    @Override
    public <T> Mono<T> tryWithLock(LockRequest request, Function<? super Lease, ? extends Mono<? extends T>> work) {
        return one(request, true, work, locks()::tryWithLock);
    }

    @Override
    public <T> Flux<T> withLockMany(
            LockRequest request, Function<? super Lease, ? extends Publisher<? extends T>> work) {
        return many(request, false, work, locks()::withLockMany);
    }

    @Override
    public <T> Flux<T> tryWithLockMany(
            LockRequest request, Function<? super Lease, ? extends Publisher<? extends T>> work) {
        return many(request, true, work, locks()::tryWithLockMany);
    }

    private Mono<Lease> lease(LockRequest request, boolean isSingleTry, Function<LockRequest, Mono<Lease>> call) {
        Mono<Lease> own = call.apply(request); // rejects unsupported settings now
        return Mono.deferContextual(context -> {
                    Mono<Lease> bound =
                            ScopedAcquire.isMarked(context) ? adaptersLease(context, request, isSingleTry) : null;
                    Mono<Lease> lease = bound == null
                            ? own
                            : bound.flatMap(
                                    kept -> call.apply(request.reentrant()).contextWrite(kept::putInto));
                    return lease.map(fenced(context, Function.identity())).contextWrite(ScopedAcquire::unmark);
                })
                .contextWrite(ReactiveTransactionAwareLockClient::identifyCaller);
    }

    /** An adapter runs its work in a Context of its own, from which this client cannot remove a scope. */
    private @Nullable Mono<Lease> adaptersLease(ContextView context, LockRequest request, boolean isSingleTry) {
        ConnectionScope scope = scopeToLeave(context);
        boolean isHeld = Lease.current(context, request.name()).isPresent();
        return scope == null || !scope.hasConnection() || isHeld
                ? transactionLease(context, request, isSingleTry)
                : Mono.error(new IllegalTransactionStateException("lock '" + request.name() + "' cannot protect the"
                        + " connection that a scope without a transaction has already borrowed; use @Locked, or begin"
                        + " a transaction"));
    }

    private @Nullable ConnectionScope scopeToLeave(ContextView context) {
        return poolsFor(context) == null ? null : ConnectionScope.of(context);
    }

    private <T> Mono<T> one(
            LockRequest request,
            boolean isSingleTry,
            Function<? super Lease, ? extends Mono<? extends T>> work,
            BiFunction<LockRequest, Function<Lease, Mono<? extends T>>, Mono<T>> call) {
        Objects.requireNonNull(request, "request");
        Objects.requireNonNull(work, "work");
        return Mono.deferContextual(context -> {
                    Function<Lease, Mono<? extends T>> fenced = fenced(context, work);
                    Mono<Lease> bound = transactionLease(context, request, isSingleTry);
                    Mono<T> locked = bound == null
                            ? call.apply(request, fenced)
                            : bound.flatMap(lease ->
                                    call.apply(request.reentrant(), fenced).contextWrite(lease::putInto));
                    ConnectionScope scope = bound == null ? scopeToLeave(context) : null;
                    Mono<T> result =
                            scope == null ? locked : scope.outside(locked).singleOrEmpty();
                    return HAS_WEBFLUX && poolsFor(context) != null
                            ? result.map(value -> LateBodies.mark(value, request.name()))
                            : result;
                })
                .contextWrite(ReactiveTransactionAwareLockClient::identifyCaller);
    }

    private <T> Flux<T> many(
            LockRequest request,
            boolean isSingleTry,
            Function<? super Lease, ? extends Publisher<? extends T>> work,
            BiFunction<LockRequest, Function<Lease, Publisher<? extends T>>, Flux<T>> call) {
        Objects.requireNonNull(request, "request");
        Objects.requireNonNull(work, "work");
        return Flux.deferContextual(context -> {
                    Function<Lease, Publisher<? extends T>> fenced = fenced(context, work);
                    Mono<Lease> bound = transactionLease(context, request, isSingleTry);
                    if (bound != null) {
                        return bound.flatMapMany(
                                lease -> call.apply(request.reentrant(), fenced).contextWrite(lease::putInto));
                    }
                    ConnectionScope scope = scopeToLeave(context);
                    return scope == null ? call.apply(request, fenced) : scope.outside(call.apply(request, fenced));
                })
                .contextWrite(ReactiveTransactionAwareLockClient::identifyCaller);
    }

    private @Nullable R2dbcLeases poolsFor(ContextView context) {
        return UnfencedLockClient.isMarked(context) ? null : pools;
    }

    private <R> Function<Lease, R> fenced(ContextView context, Function<? super Lease, ? extends R> work) {
        R2dbcLeases fencing = poolsFor(context);
        return lease -> {
            if (fencing != null) {
                fencing.fence(lease);
            }
            return work.apply(lease);
        };
    }

    /** Marks calls that share a {@code TransactionContext} as one caller, like blocking calls on one thread. */
    private static Context identifyCaller(Context context) {
        TransactionContext transaction = ReactiveTransactionPolicy.current(context);
        return transaction == null ? context : KnownTurns.inBranch(context, transaction);
    }

    /** Returns the transaction's lease that the call re-enters, or null if the call can proceed unchanged. */
    private @Nullable Mono<Lease> transactionLease(ContextView context, LockRequest request, boolean isSingleTry) {
        TransactionContext transaction = ReactiveTransactionPolicy.current(context);
        if (transaction == null) {
            return null;
        }
        boolean joins = transaction.isActualTransactionActive() && !ReactiveTransactionPolicy.isLockingAllowed(context);
        R2dbcLeases fencing = joins ? poolsFor(context) : null;
        Lease outer = Lease.current(context, request.name()).orElse(null);
        BiFunction<Lease, Mono<Void>, Mono<Void>> join = (held, afterRollback) ->
                fencing == null ? Mono.empty() : fencing.join(transaction, held, afterRollback);
        if (outer != null && outer.isValid() && request.isReentrant()) {
            TransactionBoundLease turn = bindLease(transaction, outer);
            return turn == null
                    ? null
                    : turn.acquire(locks(), request, isSingleTry).delayUntil(held -> join.apply(held, Mono.empty()));
        }
        if (!joins) {
            return null;
        }
        if (transaction.getSynchronizations() == null) {
            return Mono.error(
                    new IllegalTransactionStateException("lock '" + request.name() + "' is taken in a callback"
                            + " of a transaction that has ended, so its writes would not commit; use REQUIRES_NEW on the locked"
                            + " method"));
        }
        ReactiveKeeper keeper = ReactiveKeeper.of(transaction);
        Function<LockRequest, Mono<Lease>> acquire = terms -> keeper.acquire(locks(), terms, isSingleTry);
        Mono<Lease> take = fencing == null
                ? acquire.apply(request)
                : fencing.acquireAndAdvance(transaction, request, acquire, keeper::drop);
        // A request that is not reentrant needs a grant of its own while another call is running under the lock.
        Mono<Lease> lease = outer != null && outer.isValid() ? take : keeper.reuseOr(request, isSingleTry, take);
        return (outer == null || !request.isReentrant()
                        ? lease
                        : outer.failIfLost().then(lease))
                .delayUntil(kept -> join.apply(kept, keeper.end()))
                .flatMap(kept -> {
                    // Outside one turn, a second call would wait for the fence that the first has checked.
                    TransactionBoundLease turn = bindLease(transaction, kept);
                    return turn == null ? Mono.just(kept) : turn.acquire(locks(), request.reentrant(), isSingleTry);
                });
    }

    /** Synchronizes on the transaction's state, which concurrent nested calls share and Spring does not guard. */
    private static @Nullable TransactionBoundLease bindLease(TransactionContext state, Lease outer) {
        TransactionSynchronizationManager transaction = new TransactionSynchronizationManager(state);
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
            ReactiveKeeper.of(state).onEnd(() -> {
                transaction.unbindResourceIfPossible(key);
                bound.release();
            });
            return bound;
        }
    }

    /** Decorates every {@link LockClient} bean. */
    static final class PostProcessor implements BeanPostProcessor, BeanFactoryAware {
        private @Nullable R2dbcLeases pools;

        @Override
        public void setBeanFactory(BeanFactory beans) {
            pools = beans.containsBean("reactiveLockFencedConnectionFactories") ? new R2dbcLeases(beans) : null;
        }

        @Override
        public Object postProcessAfterInitialization(Object bean, String beanName) {
            return bean instanceof LockClient locks && !(bean instanceof ReactiveTransactionAwareLockClient)
                    ? new ReactiveTransactionAwareLockClient(locks, pools)
                    : bean;
        }
    }
}
