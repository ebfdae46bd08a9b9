package io.reactivelock.spring.locked;

import io.reactivelock.Lease;
import io.reactivelock.fencing.FencingGuard;
import io.reactivelock.fencing.r2dbc.R2dbcFencingGuard;
import io.reactivelock.fencing.r2dbc.internal.CheckedConnections;
import org.springframework.r2dbc.connection.ConnectionHolder;
import org.springframework.transaction.reactive.TransactionContext;
import org.springframework.transaction.reactive.TransactionSynchronizationManager;
import reactor.core.publisher.Mono;

/**
 * Checks a fenced re-entry in a transaction that an unfenced holder has begun, because no fence watches that connection.
 * Loaded only with the guard for R2DBC and spring-r2dbc.
 */
final class ReentryCheck {
    private ReentryCheck() {}

    static Mono<Void> of(FencingGuard guard, Lease lease) {
        return Mono.deferContextual(context -> {
            TransactionContext transaction = ReactiveTransactionPolicy.current(context);
            if (transaction == null
                    || !transaction.isActualTransactionActive()
                    || transaction.isCurrentTransactionReadOnly()
                    || ReactiveTransactionPolicy.isAdmitted(context)
                    || !(guard instanceof R2dbcFencingGuard own)) {
                return Mono.empty();
            }
            return new TransactionSynchronizationManager(transaction).getResource(guard.fence())
                                    instanceof ConnectionHolder holder
                            && !CheckedConnections.checks(holder.getConnection(), lease.token())
                    ? own.check(holder.getConnection(), lease.name(), lease.token())
                    : Mono.empty();
        });
    }
}
