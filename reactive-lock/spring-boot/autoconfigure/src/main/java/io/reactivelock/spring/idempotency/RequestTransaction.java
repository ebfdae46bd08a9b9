package io.reactivelock.spring.idempotency;

import static org.springframework.transaction.reactive.TransactionSynchronization.STATUS_COMMITTED;
import static org.springframework.transaction.reactive.TransactionSynchronization.STATUS_ROLLED_BACK;
import static org.springframework.transaction.reactive.TransactionSynchronization.STATUS_UNKNOWN;

import io.r2dbc.spi.Connection;
import io.r2dbc.spi.ConnectionFactory;
import io.r2dbc.spi.R2dbcException;
import io.r2dbc.spi.Result;
import io.reactivelock.fencing.FencingGuardException;
import io.reactivelock.fencing.r2dbc.R2dbcFencingGuard;
import io.reactivelock.fencing.r2dbc.internal.R2dbcPool;
import io.reactivelock.idempotency.internal.Problem;
import java.util.List;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.springframework.dao.DataAccessException;
import org.springframework.r2dbc.connection.R2dbcTransactionManager;
import org.springframework.transaction.IllegalTransactionStateException;
import org.springframework.transaction.TransactionDefinition;
import org.springframework.transaction.UnexpectedRollbackException;
import org.springframework.transaction.reactive.TransactionContext;
import org.springframework.transaction.reactive.TransactionContextManager;
import org.springframework.transaction.reactive.TransactionSynchronization;
import org.springframework.transaction.reactive.TransactionSynchronizationManager;
import org.springframework.transaction.reactive.TransactionalOperator;
import org.springframework.transaction.support.DefaultTransactionDefinition;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;
import reactor.util.Logger;
import reactor.util.Loggers;
import reactor.util.context.Context;

/**
 * Spring's view of the transaction that {@code Once} has opened for a request.
 *
 * <p>{@code Once} begins and ends the transaction, because Spring's manager sets no idle timeout, misses a transaction
 * that MySQL has ended, and lets a statement cross its rollback. This class does the rest of a manager's job: it binds
 * the connection, honours rollback-only, and calls the synchronizations.
 */
final class RequestTransaction {
    private static final Logger LOG = Loggers.getLogger(RequestTransaction.class);

    /** {@code OutsideTransactionLockClient} chooses its remedy by this name. */
    private static final String NAME = "idempotent request";

    private final ConnectionFactory pool;
    private final Connection connection;
    private final RequestConnection handle;
    private final Context context = newContext();
    private final TransactionSynchronizationManager resources =
            new TransactionSynchronizationManager(context.get(TransactionContext.class));

    /** Whether the callbacks before the commit have run. */
    private volatile boolean isPrepared;

    RequestTransaction(ConnectionFactory pool, Connection connection) {
        this.pool = pool;
        this.connection = connection;
        this.handle = new RequestConnection(connection);
        resources.bindResource(pool, handle);
        resources.setActualTransactionActive(true);
        resources.setCurrentTransactionName(NAME);
        resources.setCurrentTransactionIsolationLevel(TransactionDefinition.ISOLATION_READ_COMMITTED);
        resources.initSynchronization();
    }

    private static Context newContext() {
        return TransactionContextManager.getOrCreateContextHolder()
                .andThen(TransactionContextManager.getOrCreateContext())
                .apply(Context.empty());
    }

    /** Runs the work in this transaction. Any end of the work also ends its access to the connection. */
    <T> Mono<T> run(Mono<T> work) {
        return work.doOnTerminate(handle::unbound)
                .doOnCancel(handle::unbound)
                .contextWrite(context)
                .onErrorResume(RequestTransaction::isOfDriver, this::unlessLost);
    }

    private static boolean isOfDriver(Throwable failure) {
        return failure instanceof R2dbcException
                || (failure instanceof DataAccessException && failure.getCause() instanceof R2dbcException);
    }

    /**
     * Reports a lost connection as an unavailable database, so that the client retries. (R3) Only a round trip tells,
     * because the server's last error can arrive before the close. An aborted transaction accepts an empty statement.
     */
    private <T> Mono<T> unlessLost(Throwable failure) {
        return run("/* after an error of an idempotent request */")
                .onErrorMap(lost -> {
                    LOG.warn("An idempotent request lost its connection", failure);
                    return Problem.unavailable("The database is not available.");
                })
                .then(Mono.error(failure));
    }

    /** Checks the token of the current lease. {@code Once} clears the variable that MySQL's enforced tables read. */
    Mono<Void> check(R2dbcFencingGuard guard) {
        Mono<Void> mark = R2dbcPool.isMySql(pool) ? run("SET @fencing_guard_check = UUID_SHORT()") : Mono.empty();
        return mark.then(guard.check(connection));
    }

    private Mono<Void> run(String sql) {
        return Flux.defer(() -> connection.createStatement(sql).execute())
                .flatMap(Result::getRowsUpdated)
                .then();
    }

    /** Runs the callbacks before the commit. Fails if a part of the work has demanded a rollback. */
    Mono<Void> prepare() {
        return Mono.defer(this::requireIntact)
                .thenMany(Flux.defer(() -> Flux.fromIterable(synchronizations())))
                .concatMap(synchronization -> synchronization.beforeCommit(false))
                .then(Mono.defer(this::requireIntact))
                .then(each(TransactionSynchronization::beforeCompletion))
                .then(Mono.fromRunnable(() -> isPrepared = true));
    }

    private Mono<Void> requireIntact() {
        if (handle.isRollbackOnly()) {
            return Mono.error(new UnexpectedRollbackException("a @Transactional method failed or was cancelled, but"
                    + " the handler reported success; to continue after a failure, give it the propagation NESTED"));
        }
        return isSuspended()
                ? Mono.error(new IllegalTransactionStateException(
                        "the handler ended before a method that suspends its transaction"))
                : Mono.empty();
    }

    /**
     * Tells the synchronizations the outcome. Their errors are only logged, because they cannot change it.
     *
     * @param failure the error of {@code Once}, or null after its commit
     */
    Mono<Void> complete(@Nullable Throwable failure) {
        if (synchronizations().isEmpty()) {
            return Mono.empty();
        }
        int status = status(failure);
        Mono<Void> before = isPrepared ? Mono.empty() : each(TransactionSynchronization::beforeCompletion);
        Mono<Void> after = (status == STATUS_COMMITTED ? each(TransactionSynchronization::afterCommit) : Mono.empty())
                .then(each(synchronization -> synchronization.afterCompletion(status)));
        // Callbacks get a scope of their own, so that their statements borrow a connection and return it.
        TransactionalOperator scope = TransactionalOperator.create(
                new R2dbcTransactionManager(pool),
                new DefaultTransactionDefinition(TransactionDefinition.PROPAGATION_SUPPORTS));
        return before.contextWrite(context).then(scope.transactional(after).contextWrite(newContext()));
    }

    private int status(@Nullable Throwable failure) {
        if (!isPrepared) {
            return STATUS_ROLLED_BACK;
        }
        if (failure == null) {
            return STATUS_COMMITTED;
        }
        return failure instanceof FencingGuardException known && known.isOutcomeUnknown()
                ? STATUS_UNKNOWN
                : STATUS_ROLLED_BACK;
    }

    private Mono<Void> each(Function<TransactionSynchronization, Mono<Void>> callback) {
        return Flux.defer(() -> Flux.fromIterable(synchronizations()))
                .concatMap(synchronization -> Mono.defer(() -> callback.apply(synchronization))
                        .doOnError(e -> LOG.error("A transaction callback of an idempotent request failed", e))
                        .onErrorComplete())
                .then();
    }

    /** During a suspension, the registered synchronizations belong to the inner transaction. */
    private List<TransactionSynchronization> synchronizations() {
        return isSuspended() ? List.of() : resources.getSynchronizations();
    }

    private boolean isSuspended() {
        return !handle.equals(resources.getResource(pool)) || !resources.isSynchronizationActive();
    }
}
