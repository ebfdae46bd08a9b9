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
import io.reactivelock.fencing.internal.call.Isolation;
import io.reactivelock.fencing.internal.locking.LockFence;
import io.reactivelock.fencing.internal.once.RestartableTransaction;
import io.reactivelock.fencing.r2dbc.R2dbcFencingGuard;
import io.reactivelock.fencing.r2dbc.internal.R2dbcPool;
import io.reactivelock.idempotency.internal.Problem;
import io.reactivelock.shared.internal.tokens.KnownTokens;
import java.util.List;
import java.util.Map;
import java.util.Optional;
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
import reactor.util.context.ContextView;

/**
 * Spring's view of the transaction that the guard has opened for a request.
 *
 * <p>The guard begins and ends the transaction, because Spring's manager sets no idle timeout, does not notice when
 * MySQL ends a transaction, and lets a statement race with the rollback. This class does the rest of a manager's job:
 * it binds the connection, honours rollback-only, and calls the synchronizations.
 */
final class RequestTransaction {
    private static final Logger LOG = Loggers.getLogger(RequestTransaction.class);

    private static final String NAME = "idempotent request";

    private static final Set<Integer> NON_PARTICIPATING = Set.of(
            TransactionDefinition.PROPAGATION_REQUIRES_NEW,
            TransactionDefinition.PROPAGATION_NOT_SUPPORTED,
            TransactionDefinition.PROPAGATION_NEVER);

    /** Checks the deferred constraints now, but keeps them deferred for the rest of the transaction. */
    private static final String CHECK_DEFERRED = "SAVEPOINT reactive_lock_deferred; SET CONSTRAINTS ALL IMMEDIATE;"
            + " ROLLBACK TO reactive_lock_deferred; RELEASE reactive_lock_deferred";

    private final ConnectionFactory pool;
    private final boolean isMySql;
    private final R2dbcFencingGuard guard;
    private final ParticipatingTransactions participants;
    private final Map<ReactiveTransaction, Joined> joined = new ConcurrentHashMap<>();
    private final Connection connection;
    private final RequestConnection holder;
    private final Context context = newContext();
    private final TransactionSynchronizationManager resources =
            new TransactionSynchronizationManager(context.get(TransactionContext.class));

    /** Whether the database may have deferred constraints. */
    private volatile boolean mayHaveDeferredConstraints;

    private volatile boolean hasCheckId;

    /** Whether the callbacks before the commit have run. */
    private volatile boolean isPrepared;

    /** @param synchronizations the number of registered synchronizations when the participant began */
    private record Joined(
            ParticipatingTransactions.Participant participant, boolean hasSavepoint, int synchronizations) {}

    RequestTransaction(
            IdempotentRequestProcessor.Setup setup,
            String path,
            Connection connection,
            RestartableTransaction transaction,
            Consumer<Problem> stop) {
        this.pool = setup.pool();
        this.isMySql = R2dbcPool.isMySql(pool);
        this.guard = setup.guard();
        this.connection = connection;
        this.participants = new ParticipatingTransactions(
                level -> restart(transaction, level), transaction.levelOfSession(), stop, transaction::kindOf);
        this.mayHaveDeferredConstraints = !isMySql;
        this.holder = new RequestConnection(
                connection, participants, () -> setup.onUntrackedJoin().accept(path), prepareCheck());
        resources.bindResource(pool, holder);
        resources.setActualTransactionActive(true);
        resources.setCurrentTransactionName(NAME);
        resources.initSynchronization();
    }

    private static Context newContext() {
        return TransactionContextManager.getOrCreateContextHolder()
                .andThen(TransactionContextManager.getOrCreateContext())
                .apply(Context.empty());
    }

    /** Runs the work in this transaction. The work loses access to the connection when it ends or is cancelled. */
    <T> Mono<T> run(Mono<T> work) {
        return work.doOnTerminate(holder::unbound)
                .doOnCancel(holder::unbound)
                .contextWrite(context.put(Joins.class, new Joins()))
                .onErrorResume(RequestTransaction::isDriverError, this::detectLostConnection);
    }

    private static boolean isDriverError(Throwable failure) {
        return failure instanceof R2dbcException
                || (failure instanceof DataAccessException && failure.getCause() instanceof R2dbcException);
    }

    /**
     * Reports a lost connection as an unavailable database, so that the client retries. (R3) Detecting it takes a round
     * trip, because the server's last error can arrive before the connection closes. The probe is an empty statement,
     * which even an aborted transaction accepts.
     */
    private <T> Mono<T> detectLostConnection(Throwable failure) {
        return run("/* after an error of an idempotent request */")
                .onErrorMap(lost -> Problem.unavailable(failure))
                .then(Mono.error(failure));
    }

    /**
     * Restarts the transaction at the given isolation level. The same round trip finds out whether the database has
     * deferrable constraints, which can save the round trip that checks them.
     */
    private Mono<Void> restart(RestartableTransaction transaction, Isolation level) {
        Flux<Boolean> probe = Flux.defer(() -> connection
                        .createStatement("SELECT EXISTS (SELECT FROM pg_catalog.pg_trigger WHERE tgdeferrable)")
                        .execute())
                .concatMap(result -> result.map(row -> Boolean.TRUE.equals(row.get(0))))
                .onErrorReturn(true) // the transaction is aborted
                .doOnNext(exist -> mayHaveDeferredConstraints = exist);
        return Mono.when(mayHaveDeferredConstraints ? probe : Mono.empty(), transaction.restart(level))
                .then(checkLease());
    }

    /** Checks the token if an earlier filter has taken a fenced lock, because no pool checks this connection. */
    Mono<Void> checkLease() {
        return Mono.deferContextual(current -> {
            hasCheckId = false;
            return fencedLease(current).isEmpty()
                    ? Mono.empty()
                    : prepareCheck().then(guard.check(connection));
        });
    }

    /** Advances the fence of such a lock, if its client has left that to the first checkout. It precedes the begin. */
    static Mono<Void> advanceLease(R2dbcFencingGuard guard) {
        LockFence fence = LockFence.of(guard);
        return Mono.deferContextual(current -> Mono.justOrEmpty(fencedLease(current))
                .filter(fence::needsAdvance)
                .flatMap(lease -> fence.advance(List.of(lease))));
    }

    private static Optional<Lease> fencedLease(ContextView context) {
        return Lease.current(context).filter(lease -> KnownTokens.isFenced(lease.token()));
    }

    /** Sets the variable that the triggers of enforced tables read on MySQL. A new value would undo earlier checks. */
    private Mono<Void> prepareCheck() {
        return Mono.defer(() -> isMySql && !hasCheckId
                ? run("SET @fencing_guard_check = UUID_SHORT()").doOnSuccess(_ -> hasCheckId = true)
                : Mono.empty());
    }

    /** Makes each participating transaction behave as it would outside an idempotent request, where possible. */
    final class Joins {
        /** @param isInner whether the transaction is known to run inside another application transaction */
        Mono<ReactiveTransaction> begin(
                ReactiveTransactionManager manager, TransactionDefinition definition, boolean isInner) {
            int propagation = definition.getPropagationBehavior();
            boolean isNested = propagation == TransactionDefinition.PROPAGATION_NESTED;
            if (isSuspended() || !uses(manager)) {
                return manager.getReactiveTransaction(definition);
            }
            holder.expectJoin();
            if (holder.isVoid() || NON_PARTICIPATING.contains(propagation)) {
                return manager.getReactiveTransaction(definition);
            }
            ParticipatingTransactions.Participant participant = participants.add(definition, isInner);
            Joined state = new Joined(participant, isNested, synchronizations().size());
            return participant
                    .begin()
                    .then(manager.getReactiveTransaction(definition))
                    .doOnNext(transaction -> joined.put(transaction, state))
                    .doOnError(failure -> participant.end(false));
        }

        private boolean uses(ReactiveTransactionManager manager) {
            return manager instanceof R2dbcTransactionManager r2dbc
                    && r2dbc.getConnectionFactory() != null
                    && holder.equals(resources.getResource(r2dbc.getConnectionFactory()));
        }

        Mono<Void> commit(ReactiveTransactionManager manager, ReactiveTransaction transaction) {
            if (transaction.isRollbackOnly() && joined.containsKey(transaction)) {
                return rollBack(manager, transaction);
            }
            Joined state = joined.remove(transaction);
            boolean needsConstraintCheck = state != null
                    && state.participant().end(false)
                    && mayHaveDeferredConstraints
                    && state.participant().mayHaveWritten();
            return manager.commit(transaction).then(needsConstraintCheck ? checkDeferred() : Mono.empty());
        }

        /**
         * Rolls back only if there is something to undo. Spring would mark the whole request as rollback-only, even for
         * a read-only stream that its subscriber has cancelled.
         */
        Mono<Void> rollBack(ReactiveTransactionManager manager, ReactiveTransaction transaction) {
            Joined state = joined.remove(transaction);
            if (state == null) {
                return manager.rollback(transaction);
            }
            state.participant().end(true);
            boolean hasNothingToUndo = !state.hasSavepoint()
                    && !state.participant().mayHaveWritten()
                    && synchronizations().size() == state.synchronizations();
            return hasNothingToUndo ? Mono.empty() : manager.rollback(transaction);
        }

        private Mono<Void> checkDeferred() {
            return run(CHECK_DEFERRED)
                    .doOnError(failure -> holder.setRollbackOnly())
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

    /** Runs the before-commit callbacks. Fails if the transaction is marked as rollback-only. */
    Mono<Void> prepare() {
        return Mono.defer(this::requireCommittable)
                .thenMany(Flux.defer(() -> Flux.fromIterable(synchronizations())))
                .concatMap(synchronization -> synchronization.beforeCommit(false))
                .then(Mono.defer(this::requireCommittable))
                .then(invokeSynchronizations(TransactionSynchronization::beforeCompletion))
                .then(Mono.fromRunnable(() -> isPrepared = true));
    }

    private Mono<Void> requireCommittable() {
        if (holder.isRollbackOnly()) {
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
     * Notifies the synchronizations of the outcome. Their errors are only logged, because they cannot change it.
     *
     * @param failure the error of the transaction, or null after its commit
     */
    Mono<Void> complete(@Nullable Throwable failure) {
        if (synchronizations().isEmpty()) {
            return Mono.empty();
        }
        int status = status(failure);
        Mono<Void> before =
                isPrepared ? Mono.empty() : invokeSynchronizations(TransactionSynchronization::beforeCompletion);
        Mono<Void> after = (status == STATUS_COMMITTED
                        ? invokeSynchronizations(TransactionSynchronization::afterCommit)
                        : Mono.empty())
                .then(invokeSynchronizations(synchronization -> synchronization.afterCompletion(status)));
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

    private Mono<Void> invokeSynchronizations(Function<TransactionSynchronization, Mono<Void>> callback) {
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
        return !holder.equals(resources.getResource(pool)) || !resources.isSynchronizationActive();
    }
}
