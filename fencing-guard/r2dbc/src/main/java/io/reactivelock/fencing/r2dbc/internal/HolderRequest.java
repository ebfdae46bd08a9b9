package io.reactivelock.fencing.r2dbc.internal;

import io.r2dbc.spi.Connection;
import io.r2dbc.spi.ConnectionFactory;
import io.r2dbc.spi.ValidationDepth;
import io.reactivelock.Lease;
import io.reactivelock.fencing.internal.call.PoolOverflow;
import io.reactivelock.shared.internal.framework.TransactionWaiters;
import io.reactivelock.sql.internal.Withdrawal;
import io.reactivelock.sql.internal.drivers.PoolRequest;
import io.reactivelock.sql.internal.drivers.PooledConnections;
import io.reactivelock.sql.internal.drivers.R2dbcDrivers;
import io.reactivelock.sql.internal.drivers.R2dbcPools;
import java.util.Map;
import java.util.WeakHashMap;
import java.util.concurrent.atomic.AtomicBoolean;
import reactor.core.Disposable;
import reactor.core.publisher.Mono;
import reactor.util.context.ContextView;

/**
 * A lock holder's request for a pooled connection. It leaves the pool's queue and connects through the driver, if
 * transactions that wait for a lock keep the pool empty. Signals can arrive on any thread. (E25)
 */
final class HolderRequest {
    private static final Map<ConnectionFactory, PoolOverflow<Connection>> OVERFLOWS = new WeakHashMap<>();

    private final ConnectionFactory pool;
    private final Withdrawal withdrawal = new Withdrawal();

    // Guarded by this
    private boolean hasEnded;
    private boolean isReserved;

    private HolderRequest(ConnectionFactory pool) {
        this.pool = pool;
    }

    /** Wraps a {@link PoolRequest}. The subscriber must not cancel before the connection has arrived. */
    static Mono<Connection> of(ConnectionFactory pool, Mono<Connection> request) {
        return Mono.deferContextual(
                context -> context.hasKey(Lease.class) ? new HolderRequest(pool).send(request, context) : request);
    }

    private Mono<Connection> send(Mono<Connection> request, ContextView context) {
        Disposable watch = TransactionWaiters.watch(this::divert);
        Withdrawal.listen(context, () -> {
            watch.dispose();
            withdrawal.send();
        });
        return request.contextWrite(withdrawal::putInto)
                .doOnSuccess(_ -> {
                    if (end(watch)) {
                        overflow().endReservation(null);
                    }
                })
                .onErrorResume(error -> end(watch) ? connect(request) : Mono.error(error));
    }

    private void divert() {
        synchronized (this) {
            if (hasEnded
                    || isReserved
                    || R2dbcDrivers.isDriverObject(pool)
                    || !R2dbcPools.isPlain(pool, false)
                    || !overflow().tryReserve()) {
                return;
            }
            isReserved = true;
        }
        withdrawal.send();
    }

    /** Returns whether the caller has to end a reservation. */
    private synchronized boolean end(Disposable watch) {
        watch.dispose();
        boolean isFirst = !hasEnded;
        hasEnded = true;
        return isFirst && isReserved;
    }

    private Mono<Connection> connect(Mono<Connection> request) {
        return PoolRequest.to(PooledConnections.unwrap(pool))
                .doOnSuccess(overflow()::endReservation)
                .onErrorResume(refused -> {
                    overflow().endReservation(null);
                    PoolOverflow.warnOfRefusal(refused);
                    return request;
                });
    }

    /** All guards of a pool share one limit. */
    private PoolOverflow<Connection> overflow() {
        synchronized (OVERFLOWS) {
            return OVERFLOWS.computeIfAbsent(
                    PooledConnections.unwrap(pool), _ -> new PoolOverflow<>(HolderRequest::isOpen));
        }
    }

    /** A connection counts as open unless its driver knows at once that it is closed. */
    private static boolean isOpen(Connection connection) {
        AtomicBoolean isOpen = new AtomicBoolean(true);
        Mono.from(connection.validate(ValidationDepth.LOCAL)).subscribe(isOpen::set, _ -> isOpen.set(false));
        return isOpen.get();
    }
}
