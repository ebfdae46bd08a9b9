package io.reactivelock.spring.internal.transaction;

import io.reactivelock.Lease;
import io.reactivelock.fencing.FencingGuard;
import io.reactivelock.fencing.r2dbc.R2dbcFencingGuard;
import io.reactivelock.fencing.r2dbc.internal.CheckedConnections;
import org.springframework.r2dbc.connection.ConnectionHolder;
import org.springframework.transaction.reactive.TransactionContext;
import org.springframework.transaction.reactive.TransactionSynchronizationManager;
import reactor.core.publisher.Mono;

/**
 * Checks the token explicitly when a fenced nested call joins the transaction of an unfenced outer call, whose
 * connection is not fenced. Requires the R2DBC guard and spring-r2dbc.
 */
public final class NestedCallFence {
    private NestedCallFence() {}

    public static Mono<Void> check(FencingGuard guard, Lease lease) {
        return Mono.deferContextual(context -> {
            TransactionContext transaction = ReactiveTransactionPolicy.current(context);
            if (transaction == null
                    || !transaction.isActualTransactionActive()
                    || transaction.isCurrentTransactionReadOnly()
                    || ReactiveTransactionPolicy.isLockingAllowed(context)
                    || !(guard instanceof R2dbcFencingGuard r2dbcGuard)) {
                return Mono.empty();
            }
            return new TransactionSynchronizationManager(transaction).getResource(guard.fence())
                                    instanceof ConnectionHolder holder
                            && !CheckedConnections.checks(holder.getConnection(), lease.token())
                    ? r2dbcGuard.check(holder.getConnection(), lease.name(), lease.token())
                    : Mono.empty();
        });
    }
}
