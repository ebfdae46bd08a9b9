package io.reactivelock.spring.internal.pools;

import io.r2dbc.spi.Connection;
import io.r2dbc.spi.ConnectionFactory;
import io.reactivelock.FencingToken;
import io.reactivelock.Lease;
import io.reactivelock.LockRequest;
import io.reactivelock.fencing.FencingGuardObserver;
import io.reactivelock.fencing.FencingGuardOptions;
import io.reactivelock.fencing.internal.locking.GrantRetry;
import io.reactivelock.fencing.r2dbc.internal.CheckedConnections;
import io.reactivelock.fencing.r2dbc.internal.TransactionJoin;
import io.reactivelock.shared.internal.tokens.KnownTokens;
import io.reactivelock.shared.internal.tokens.TokenState;
import java.util.Map;
import java.util.function.BiFunction;
import java.util.function.Function;
import java.util.function.Supplier;
import org.springframework.beans.factory.BeanFactory;
import org.springframework.r2dbc.connection.ConnectionHolder;
import org.springframework.transaction.IllegalTransactionStateException;
import org.springframework.transaction.reactive.TransactionContext;
import org.springframework.transaction.reactive.TransactionSynchronization;
import org.springframework.transaction.reactive.TransactionSynchronizationManager;
import org.springframework.util.function.SingletonSupplier;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;

/**
 * Shows the leases of a {@code LockClient} bean to the R2DBC pools, and to the connections of a transaction that is
 * already open. Thread-safe. (E23, E25)
 */
public final class R2dbcLeases {
    private final Supplier<FencedPools> pools;
    private final Supplier<FencingGuardObserver> observer;

    /** The holder of a connection whose transaction a guard has begun, and which only an explicit check can fence. */
    public interface GuardedHolder {
        /** Prepares the transaction for checks, and emits the connection on which they run. */
        Mono<Connection> beforeCheck();
    }

    /** Looks the beans up at the first lock, because a post-processor creates this object. */
    public R2dbcLeases(BeanFactory beans) {
        this.pools = SingletonSupplier.of(() -> beans.getBean(FencedPools.NAME, FencedPools.class));
        this.observer =
                SingletonSupplier.of(() -> FencingGuardObserver.all(beans.getBeanProvider(FencingGuardObserver.class)
                        .orderedStream()
                        .toArray(FencingGuardObserver[]::new)));
    }

    /** Makes each pool advance and check a lease at its first checkout. It sends nothing. */
    public void fence(Lease lease) {
        KnownTokens.keepWith(lease.token());
        TokenState state = KnownTokens.track(lease.token());
        if (state.advances().isEmpty()) {
            state.advanceIn(this, "", options());
        }
    }

    private FencingGuardOptions options() {
        return pools.get().options().observer(observer.get());
    }

    /**
     * Acquires a lock, and advances its fences in the databases of a transaction. It acquires again above a fence that
     * rejects the token. (D4)
     *
     * @param drop releases a lease whose advance has failed
     */
    public Mono<Lease> acquireAndAdvance(
            TransactionContext transaction,
            LockRequest request,
            Function<LockRequest, Mono<Lease>> acquire,
            Function<Lease, Mono<Void>> drop) {
        Function<Lease, Mono<Void>> advance = lease -> KnownTokens.isShared(lease.token())
                ? Mono.empty()
                : forEachConnection(transaction, lease, (_, _) -> Mono.empty()).onErrorResume(error -> {
                    Throwable failure = GrantRetry.advanceFailed(lease, error);
                    return drop.apply(lease).then(Mono.error(failure));
                });
        return attempt(
                GrantRetry.first(request, options()),
                terms -> acquire.apply(terms).delayUntil(advance));
    }

    private static Mono<Lease> attempt(GrantRetry grant, Function<LockRequest, Mono<Lease>> acquire) {
        return acquire.apply(grant.request())
                .onErrorResume(error -> grant.failed(error, next -> attempt(next, acquire), Mono::error));
    }

    /**
     * Makes the connections of a transaction check a lease from now on.
     *
     * @param afterRollback runs if the transaction rolls back on a fenced connection, and must not fail
     */
    public Mono<Void> join(TransactionContext transaction, Lease lease, Mono<Void> afterRollback) {
        return forEachConnection(transaction, lease, (holder, join) -> {
            if (holder instanceof GuardedHolder guarded) {
                return guarded.beforeCheck().flatMap(own -> check(transaction, lease, own, join));
            }
            Connection connection = holder.getConnection();
            // A connection from a second pool can roll back a transaction of its own.
            Mono<Void> ifRolledBack = connection.isAutoCommit() ? Mono.empty() : afterRollback;
            Mono<Void> fenced = join.fence(connection, transaction.isCurrentTransactionReadOnly(), ifRolledBack);
            return fenced != null ? fenced : check(transaction, lease, connection, join);
        });
    }

    /** Advances the fence for each connection that does not check the lease yet, and then runs a step for it. */
    private Mono<Void> forEachConnection(
            TransactionContext transaction,
            Lease lease,
            BiFunction<ConnectionHolder, TransactionJoin, Mono<Void>> step) {
        return Flux.defer(() -> {
                    fence(lease);
                    synchronized (transaction) {
                        return Flux.fromIterable(
                                Map.copyOf(transaction.getResources()).entrySet());
                    }
                })
                .concatMap(resource -> resource.getKey() instanceof ConnectionFactory factory
                                && resource.getValue() instanceof ConnectionHolder holder
                        ? advance(factory, holder, lease).flatMap(join -> step.apply(holder, join))
                        : Mono.empty())
                .then();
    }

    private Mono<TransactionJoin> advance(ConnectionFactory factory, ConnectionHolder holder, Lease lease) {
        Connection connection = holder instanceof GuardedHolder ? null : holder.getConnection();
        if (connection != null && CheckedConnections.checks(connection, lease.token())) {
            return Mono.empty();
        }
        for (PoolFence fence : pools.get().all()) {
            if (fence instanceof R2dbcPoolFence pool && pool.hasEmitted(connection, factory)) {
                return pool.advanceForOpenTransaction(lease);
            }
        }
        return Mono.empty(); // startup has reported a pool without a proxy
    }

    /** Repeats an explicit check before the commit, because a rollback to a savepoint can undo it. */
    private static Mono<Void> check(
            TransactionContext transaction, Lease lease, Connection connection, TransactionJoin join) {
        if (connection.isAutoCommit()) {
            return Mono.error(new IllegalTransactionStateException("lock '" + lease.name() + "' cannot protect a"
                    + " connection that the transaction has borrowed from a second pool; use r2dbc-pool, or take the"
                    + " lock first"));
        }
        if (transaction.isCurrentTransactionReadOnly()) {
            return join.checkSnapshot(connection);
        }
        CommitCheck again = new CommitCheck(connection, lease.token(), join);
        synchronized (transaction) {
            TransactionSynchronizationManager callbacks = new TransactionSynchronizationManager(transaction);
            if (callbacks.getSynchronizations().stream().noneMatch(again::isLike)) {
                callbacks.registerSynchronization(again);
            }
        }
        return join.checkSnapshot(connection).then(join.check(connection));
    }

    private record CommitCheck(Connection connection, FencingToken token, TransactionJoin join)
            implements TransactionSynchronization {
        boolean isLike(TransactionSynchronization callback) {
            return callback instanceof CommitCheck other
                    && other.connection.equals(connection)
                    && other.token.equals(token);
        }

        @Override
        public Mono<Void> beforeCommit(boolean isReadOnly) {
            return join.check(connection);
        }
    }
}
