package io.reactivelock.spring.fenced;

import io.r2dbc.spi.Connection;
import io.r2dbc.spi.ConnectionFactory;
import io.reactivelock.Lease;
import io.reactivelock.fencing.FencingException;
import io.reactivelock.fencing.r2dbc.R2dbcFencingGuard;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;
import org.springframework.r2dbc.connection.R2dbcTransactionManager;
import org.springframework.transaction.CannotCreateTransactionException;
import org.springframework.transaction.TransactionDefinition;
import org.springframework.transaction.TransactionExecution;
import org.springframework.transaction.TransactionExecutionListener;
import org.springframework.transaction.reactive.GenericReactiveTransaction;
import org.springframework.transaction.reactive.TransactionSynchronizationManager;
import reactor.core.publisher.Mono;

/**
 * Transaction manager that checks the innermost lease, if there is one, at the start of each read-write transaction.
 * {@code REQUIRES_NEW} is exempt, because the inner transaction would wait for the fence that the outer one holds.
 * It is opt-in: by default, the pool proxies in {@code internal.pools} fence transactions.
 */
@SuppressWarnings("serial") // like its superclass: a transaction manager is never serialised
final class FencedTransactionManager extends R2dbcTransactionManager {
    private final R2dbcFencingGuard guard;
    private final Set<Object> undelivered = ConcurrentHashMap.newKeySet();
    private final TransactionExecutionListener deliveries = new TransactionExecutionListener() {
        @Override
        public void afterBegin(TransactionExecution execution, @Nullable Throwable beginFailure) {
            undelivered.remove(((GenericReactiveTransaction) execution).getTransaction());
        }
    };

    FencedTransactionManager(ConnectionFactory connectionFactory, R2dbcFencingGuard guard) {
        super(connectionFactory);
        this.guard = guard;
        addListener(deliveries);
    }

    @Override
    protected Mono<Void> prepareTransactionalConnection(Connection con, TransactionDefinition definition) {
        return super.prepareTransactionalConnection(con, definition)
                .then(isFenced(definition) ? checkUnderLease(con) : Mono.empty());
    }

    /**
     * Begins a transaction, and reports a rejected token directly instead of wrapping it. After a cancellation, the
     * transaction still begins and is then ended, as in {@link FencedInterceptor.UncancelledBegin}.
     *
     * <p>A cancellation just after this Mono completes never reaches it, but makes Spring drop the transaction before
     * {@code usingWhen} can roll it back. Spring calls {@code afterBegin} only after that point, so this method also
     * ends a transaction for which that call is missing.
     */
    @Override
    protected Mono<Void> doBegin(
            TransactionSynchronizationManager synchronizationManager,
            Object transaction,
            TransactionDefinition definition) {
        // Spring does not report savepoints to listeners, and an application can replace the listeners.
        boolean isReported = !isExistingTransaction(transaction)
                && getTransactionExecutionListeners().contains(deliveries);
        Mono<Void> begin = super.doBegin(synchronizationManager, transaction, definition)
                .onErrorMap(
                        CannotCreateTransactionException.class,
                        e -> e.getCause() instanceof FencingException rejection ? rejection : e);
        return Mono.create(sink -> {
            AtomicBoolean cancelled = new AtomicBoolean();
            sink.onCancel(() -> cancelled.set(true));
            Mono<Void> deliverOrEnd = Mono.defer(() -> {
                if (isReported) {
                    undelivered.add(transaction);
                }
                sink.success(); // Spring delivers or drops the transaction within this call
                return undelivered.remove(transaction) || cancelled.get()
                        ? doCleanupAfterCompletion(synchronizationManager, transaction)
                        : Mono.empty();
            });
            begin.then(deliverOrEnd).contextWrite(sink.contextView()).subscribe(null, sink::error);
        });
    }

    private static boolean isFenced(TransactionDefinition definition) {
        return !definition.isReadOnly()
                && definition.getPropagationBehavior() != TransactionDefinition.PROPAGATION_REQUIRES_NEW;
    }

    private Mono<Void> checkUnderLease(Connection connection) {
        return Mono.deferContextual(
                context -> Lease.current(context).isPresent() ? guard.check(connection) : Mono.<Void>empty());
    }
}
