package io.reactivelock.spring.idempotency;

import static org.springframework.transaction.reactive.TransactionSynchronization.STATUS_COMMITTED;
import static org.springframework.transaction.reactive.TransactionSynchronization.STATUS_ROLLED_BACK;
import static org.springframework.transaction.reactive.TransactionSynchronization.STATUS_UNKNOWN;

import io.r2dbc.spi.Connection;
import io.r2dbc.spi.ConnectionFactory;
import io.r2dbc.spi.R2dbcException;
import io.r2dbc.spi.Result;
import io.reactivelock.Lease;
import io.reactivelock.fencing.FencingGuardException;
import io.reactivelock.fencing.internal.Isolation;
import io.reactivelock.fencing.internal.RestartableTransaction;
import io.reactivelock.fencing.r2dbc.R2dbcFencingGuard;
import io.reactivelock.fencing.r2dbc.internal.R2dbcPool;
import io.reactivelock.idempotency.internal.Problem;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.springframework.dao.DataAccessException;
import org.springframework.r2dbc.connection.ConnectionFactoryUtils;
import org.springframework.r2dbc.connection.R2dbcTransactionManager;
import org.springframework.transaction.ReactiveTransaction;
import org.springframework.transaction.ReactiveTransactionManager;
import org.springframework.transaction.TransactionDefinition;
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
 * Spring's view of the transaction that the guard has opened for a request.
 *
 * <p>The guard begins and ends the transaction, because Spring's manager sets no idle timeout, misses a transaction
 * that MySQL has ended, and lets a statement cross its rollback. This class does the rest of a manager's job: it binds
 * the connection, honours rollback-only, and calls the synchronizations.
 */
final class RequestTransaction {
    private static final Logger LOG = Loggers.getLogger(RequestTransaction.class);

    /** {@code OutsideTransactionLockClient} chooses its remedy by this name. */
    private static final String NAME = "idempotent request";

    private static final Set<Integer> APART = Set.of(
            TransactionDefinition.PROPAGATION_REQUIRES_NEW,
            TransactionDefinition.PROPAGATION_NOT_SUPPORTED,
            TransactionDefinition.PROPAGATION_NEVER);

    /** Runs the deferred checks now, and keeps them deferred for the rest of the transaction. */
    private static final String CHECK_DEFERRED = "SAVEPOINT reactive_lock_deferred; SET CONSTRAINTS ALL IMMEDIATE;"
            + " ROLLBACK TO reactive_lock_deferred; RELEASE reactive_lock_deferred";

    private final ConnectionFactory pool;
    private final boolean isMySql;
    private final @Nullable R2dbcFencingGuard guard;
    private final ParticipatingTransactions parts;
    private final Map<ReactiveTransaction, Joined> joined = new ConcurrentHashMap<>();
    private final Connection connection;
    private final RequestConnection handle;
    private final Context context = newContext();
    private final TransactionSynchronizationManager resources =
            new TransactionSynchronizationManager(context.get(TransactionContext.class));

    /** Whether the database may have deferred constraints. */
    private volatile boolean mayDefer;

    /** Whether the callbacks before the commit have run. */
    private volatile boolean isPrepared;

    /** @param synchronizations their number at the start of the part */
    private record Joined(ParticipatingTransactions.Part part, boolean hasSavepoint, int synchronizations) {}

    RequestTransaction(
            IdempotentRequestProcessor.Setup setup,
            String path,
            Connection connection,
            RestartableTransaction transaction,
            Consumer<Problem> stop) {
        this.pool = setup.pool();
        this.isMySql = R2dbcPool.isMySql(pool);
        this.guard = setup.transactionGuard();
        this.connection = connection;
        this.parts = new ParticipatingTransactions(
                level -> restart(transaction, level), transaction.levelOfSession(), stop, transaction::kindOf);
        this.mayDefer = !isMySql;
        this.handle = new RequestConnection(
                connection, parts, () -> setup.onUnseenJoin().accept(path));
        resources.bindResource(pool, handle);
        resources.setActualTransactionActive(true);
        resources.setCurrentTransactionName(NAME);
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
                .contextWrite(context.put(Joins.class, new Joins()))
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
                .onErrorMap(lost -> Problem.unavailable(failure))
                .then(Mono.error(failure));
    }

    /** Asks for deferred constraints in the same round trip, which can save that of their check. */
    private Mono<Void> restart(RestartableTransaction transaction, Isolation level) {
        Flux<Boolean> ask = Flux.defer(() -> connection
                        .createStatement("SELECT EXISTS (SELECT FROM pg_catalog.pg_trigger WHERE tgdeferrable)")
                        .execute())
                .concatMap(result -> result.map(row -> Boolean.TRUE.equals(row.get(0))))
                .onErrorReturn(true) // an aborted transaction
                .doOnNext(exist -> mayDefer = exist);
        return Mono.when(mayDefer ? ask : Mono.empty(), transaction.restart(level))
                .then(checkLease());
    }

    /** Checks the token of the current lease, if each transaction must. MySQL's enforced tables read the variable. */
    Mono<Void> checkLease() {
        return Mono.deferContextual(
                current -> guard == null || Lease.current(current).isEmpty()
                        ? Mono.empty()
                        : (isMySql ? run("SET @fencing_guard_check = UUID_SHORT()") : Mono.<Void>empty())
                                .then(guard.check(connection)));
    }

    /** Gives each transaction that joins this one the outcome that it would have alone, where that is possible. */
    final class Joins {
        /** @param isInner whether the transaction is known to run inside another one of the application */
        Mono<ReactiveTransaction> begin(
                ReactiveTransactionManager manager, TransactionDefinition definition, boolean isInner) {
            int propagation = definition.getPropagationBehavior();
            boolean isNested = propagation == TransactionDefinition.PROPAGATION_NESTED;
            if (isSuspended() || !uses(manager)) {
                return manager.getReactiveTransaction(definition);
            }
            handle.expectJoin();
            if (handle.isVoid() || APART.contains(propagation)) {
                return manager.getReactiveTransaction(definition);
            }
            ParticipatingTransactions.Part part = parts.add(definition, isInner);
            Joined state = new Joined(part, isNested, synchronizations().size());
            return part.begin()
                    .then(manager.getReactiveTransaction(definition))
                    .doOnNext(transaction -> joined.put(transaction, state))
                    .doOnError(failure -> part.end(false));
        }

        private boolean uses(ReactiveTransactionManager manager) {
            return manager instanceof R2dbcTransactionManager ofPool
                    && ofPool.getConnectionFactory() != null
                    && handle.equals(resources.getResource(ofPool.getConnectionFactory()));
        }

        Mono<Void> commit(ReactiveTransactionManager manager, ReactiveTransaction transaction) {
            if (transaction.isRollbackOnly() && joined.containsKey(transaction)) {
                return rollBack(manager, transaction);
            }
            Joined state = joined.remove(transaction);
            boolean isToCheck = state != null
                    && state.part().end(false)
                    && mayDefer
                    && state.part().hasEffects();
            return manager.commit(transaction).then(isToCheck ? checkDeferred() : Mono.empty());
        }

        /** Spring would doom the whole request, even for a read-only stream that its reader has cancelled. */
        Mono<Void> rollBack(ReactiveTransactionManager manager, ReactiveTransaction transaction) {
            Joined state = joined.remove(transaction);
            if (state == null) {
                return manager.rollback(transaction);
            }
            state.part().end(true);
            boolean hasNothingToUndo = !state.hasSavepoint()
                    && !state.part().hasEffects()
                    && synchronizations().size() == state.synchronizations();
            return hasNothingToUndo ? Mono.empty() : manager.rollback(transaction);
        }

        private Mono<Void> checkDeferred() {
            return run(CHECK_DEFERRED)
                    .doOnError(failure -> handle.setRollbackOnly())
                    .onErrorMap(
                            R2dbcException.class,
                            e -> ConnectionFactoryUtils.convertR2dbcException("R2DBC commit", null, e));
        }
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
            return Mono.error(Problem.rolledBack(
                    "A @Transactional method failed or was cancelled after a write, but the handler reported success."
                            + " To continue after such a failure, give the method the propagation NESTED.",
                    null));
        }
        return isSuspended()
                ? Mono.error(
                        Problem.rolledBack("The handler ended before a method that suspends its transaction.", null))
                : Mono.empty();
    }

    /**
     * Tells the synchronizations the outcome. Their errors are only logged, because they cannot change it.
     *
     * @param failure the error of the transaction, or null after its commit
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
