package io.reactivelock.fencing.r2dbc.internal;

import io.r2dbc.spi.Connection;
import io.r2dbc.spi.Statement;
import io.r2dbc.spi.TransactionDefinition;
import io.r2dbc.spi.ValidationDepth;
import io.reactivelock.LeaseLostException;
import io.reactivelock.fencing.internal.application.ApplicationTransaction;
import io.reactivelock.fencing.internal.call.OptionalSteps;
import io.reactivelock.fencing.internal.fence.FencedLeases;
import io.reactivelock.fencing.internal.locking.RolledBackWrites;
import io.reactivelock.fencing.internal.text.StatementKind;
import io.reactivelock.fencing.internal.text.UserStatement;
import io.reactivelock.fencing.r2dbc.internal.BarrierHandler.Origin;
import io.reactivelock.sql.internal.MySqlSessions;
import io.reactivelock.sql.internal.ReplyTimeouts;
import io.reactivelock.sql.internal.drivers.PooledConnections;
import io.reactivelock.sql.internal.drivers.R2dbcDrivers;
import java.util.TreeMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.reactivestreams.Publisher;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;
import reactor.util.context.Context;

/**
 * Orders the requests on a connection that an application has checked out under fenced leases, and returns the
 * connection to its pool. Each checkout has one instance, which {@link FencedConnectionHandler} calls from any thread.
 * Requests start one at a time, in the order of their subscriptions. {@link TransactionController} supplies the
 * transaction logic that they run.
 *
 * <pre>
 * request                                        the next request starts when
 * ---------------------------------------------  ------------------------------------------------------
 * a statement in a transaction, or a plain read  the driver has received it, so statements are pipelined
 * a write in auto-commit, or SQL that begins or  {@link BufferedRequest} has read the results, and the guard
 * ends a transaction                             has committed or has learned the transaction's state
 * a batch of such statements                     {@link SplitBatch} allows it, as the driver would
 * begin, commit, rollback, close                 the reply has arrived, even after a cancellation
 * </pre>
 *
 * <p>A write that is subscribed during a rollback is rejected, unless a new transaction begins before it. It belongs to
 * cancelled work, and would otherwise run in auto-commit. Statements and transaction control are rejected after the
 * close, except for a rollback after {@link #closeAfterCancel}. {@link #validate} and {@link #cancelRequest} are not
 * queued.
 */
final class FencedR2dbcConnection {
    final Connection delegate;
    final TransactionController controller;

    /** What a framework has to do after its rollback, for the locks that have joined the transaction. */
    volatile Mono<Void> afterRollback = Mono.empty();

    private final RequestQueue queue = new RequestQueue();
    private final AtomicInteger pendingRollbacks = new AtomicInteger();
    private final Mono<Void> closing = Mono.defer(this::closeOnce).cache();
    private final ConnectionLeakDetector leakDetector = new ConnectionLeakDetector();
    private final boolean isManagedByFramework;

    /** Whether the close has been subscribed. Requests that were queued before it still run, unless it times out. */
    private volatile boolean isClosed;

    /** Whether {@link #closeAfterCancel} has taken over the close. */
    private volatile boolean isCancelled;

    /**
     * Whether the close has reached the head of the queue, or has timed out. Later requests are rejected, because the
     * connection may have another user by then. (G7)
     */
    private volatile boolean isReleased;

    /**
     * Wraps a connection that has just been checked out.
     *
     * @param leakTimer the timer for leak detection, or null outside a framework's transaction context
     */
    FencedR2dbcConnection(
            Connection delegate, FencedLeases.Chain<Connection> leases, @Nullable ReplyTimeouts leakTimer) {
        this.delegate = delegate;
        this.controller = new TransactionController(delegate, leases);
        this.isManagedByFramework = leakTimer != null;
        if (leakTimer != null) {
            leakDetector.start(leakTimer, controller, closing);
        }
    }

    FencedLeases.Chain<Connection> leases() {
        return controller.leases();
    }

    /** Queues a step that runs to its end even after a cancellation. It fails if the connection is closed. */
    Mono<Void> submit(Supplier<Mono<Void>> step) {
        return unlessClosed(enqueue(step));
    }

    private <T> Mono<T> unlessClosed(Mono<T> request) {
        return Mono.defer(() -> {
            leakDetector.recordUse();
            return isClosed ? Mono.error(controller.barrier().late()) : request;
        });
    }

    /** Queues a step, and rejects it if a concurrent close has overtaken it since {@link #unlessClosed}. */
    private Mono<Void> enqueue(Supplier<Mono<Void>> step) {
        return queue.run(() -> isReleased ? Mono.error(controller.barrier().late()) : step.get());
    }

    /** Creates a savepoint. The call is deferred, because r2dbc-mariadb 1.4 decides at once whether to send BEGIN. */
    Flux<Object> createSavepoint(String name) {
        Publisher<Void> request = Mono.defer(() -> Mono.from(delegate.createSavepoint(name)));
        return send(new UserRequest(delegate, request, UserStatement.JOINING), queue, controller::beforeSavepoint);
    }

    /** Queues the publisher that the driver has returned from {@code setTransactionIsolationLevel}. */
    Flux<Object> setIsolation(Publisher<?> request) {
        UserStatement statement = UserStatement.NONE.then(StatementKind.MODE);
        return send(new UserRequest(delegate, request, statement), queue, controller::beforeIsolationChange);
    }

    /** Queues a request for each subscription, and emits its results or values. */
    Flux<Object> send(UserRequest request) {
        return send(request, queue);
    }

    Flux<Object> send(UserRequest request, RequestQueue target) {
        return send(request, target, () -> controller.beforeStatement(request.statement()));
    }

    /**
     * Queues a request. The statements of a running batch can use the batch's own queue. They then skip the checks for
     * a pending rollback or close, because the application submitted the batch first.
     */
    private Flux<Object> send(UserRequest request, RequestQueue target, Supplier<Mono<Void>> prepare) {
        Mono<Flux<Object>> dispatched = Mono.create(sink -> {
            boolean isBehindRollback = target == queue && pendingRollbacks.get() > 0;
            new QueuedRequest(sink).enqueue(target, queued -> {
                if (isReleased || (isBehindRollback && request.statement().mayWrite() && !controller.hasBegun())) {
                    throw controller.barrier().late();
                }
                return OptionalSteps.then(prepare.get(), () -> dispatch(replaceRedundantAutoCommit(request), queued));
            });
        });
        return (target == queue ? unlessClosed(dispatched) : dispatched).flatMapMany(Function.identity());
    }

    /**
     * Replaces {@code SET autocommit = 1} with a no-op in a MySQL transaction that began in auto-commit. The guard
     * has turned it off for the open transaction, so the statement would commit without the commit check.
     */
    private UserRequest replaceRedundantAutoCommit(UserRequest request) {
        if (!request.statement().turnsAutoCommitOn() || !controller.hasSuspendedAutoCommit()) {
            return request;
        }
        Statement noOp = delegate.createStatement(MySqlSessions.NO_EFFECT);
        return new UserRequest(noOp, noOp.execute(), UserStatement.NONE);
    }

    /** Chooses the buffered or the pipelined path for the request at the head of the queue, and starts it. */
    private Mono<Void> dispatch(UserRequest request, QueuedRequest queued) {
        ApplicationTransaction<Connection> transaction = controller.current();
        UserStatement statement = request.statement();
        R2dbcSession session = controller.session;
        boolean isAutoCommit = !controller.isInTransaction();
        boolean isBatch = !request.parts().isEmpty();
        transaction.requireCheckable(statement, isAutoCommit);
        if (transaction.needsStepAfter(statement, isAutoCommit)) {
            return queued.deliver(
                    isBatch
                            ? SplitBatch.run(this, queued, request.parts())
                            : BufferedRequest.run(controller, queued, request, isAutoCommit));
        }
        Origin origin = request.isBound() && !session.pool().isMySql() ? Origin.APPLICATION_LAZY : Origin.APPLICATION;
        Flux<Object> tracked = new BarrierHandler(request.owner(), transaction.barrier(), session, null, origin)
                .track(request.publisher(), isBatch);
        Mono<Void> before = isAutoCommit
                ? transaction.beforeAutoCommitStatement(statement, new TreeMap<>(), Mono.empty())
                : OptionalSteps.then(
                        transaction.admit(queued.context(), statement, false, null),
                        () -> transaction.before(statement, controller.isReadOnly()));
        return OptionalSteps.then(before, () -> {
            controller.sessionState.sending(statement);
            return queued.deliver(isBatch ? tracked.concatWith(Mono.defer(this::afterBatch)) : tracked);
        });
    }

    /**
     * Commits the rest of a batch whose transaction a deadlock has rolled back. r2dbc-mariadb 1.4 still sends these
     * statements, and without the guard they would run in auto-commit.
     */
    private Mono<Void> afterBatch() {
        return controller.current().fence().isUndone() && !isClosed
                ? enqueue(controller::recoverFromDeadlock)
                : Mono.empty();
    }

    Mono<Void> begin(@Nullable TransactionDefinition definition) {
        return submit(() -> OptionalSteps.then(controller.recoverFromDeadlock(), () -> controller.begin(definition)))
                .doFirst(controller::markDemarcated);
    }

    /**
     * Queues a commit. If it has to wait for earlier requests and a lease is lost meanwhile, it rolls back and fails.
     * If it need not wait, or a lease had already ended, the commit check alone decides whether the token is stale.
     */
    Mono<Void> commit() {
        return unlessClosed(Mono.defer(() -> {
            controller.markDemarcated();
            boolean waitsUnderLease = (!queue.isIdle() || !controller.barrier().isIdle()) && !leases().hasEnded();
            return enqueue(waitsUnderLease ? controller::commitUnlessLeaseLost : controller::commit);
        }));
    }

    Mono<Void> rollBack() {
        Mono<Void> rollback = unlessClosed(Mono.defer(() -> {
            controller.markDemarcated();
            pendingRollbacks.incrementAndGet();
            return enqueue(() -> Mono.defer(() -> OptionalSteps.then(stopLostWork(), controller::rollBack))
                    .doOnTerminate(pendingRollbacks::decrementAndGet));
        }));
        // The application's cleanup may still roll back after closeAfterCancel, and must not fail then.
        return Mono.defer(() -> isCancelled ? closing : rollback.then(afterRollback));
    }

    /**
     * Stops a statement that would delay a framework's rollback after the loss of a lease, and keep its row locks. The
     * connection is then discarded at its close, because a late cancel request could hit another user's statement. (B7)
     */
    private Mono<Void> stopLostWork() {
        if (!isManagedByFramework
                || !controller.isInTransaction()
                || controller.barrier().isIdle()
                || !leases().hasEnded()) {
            return Mono.empty();
        }
        // The lease of a cancelled call has ended too, but its statement may finish.
        return controller
                .failIfLeaseLost()
                .takeUntilOther(controller.barrier().close())
                .onErrorResume(LeaseLostException.class, lost -> {
                    controller.markSuspect();
                    return controller.stopStatement();
                });
    }

    /** Emits false once closed, because r2dbc-mariadb 1.4 reports a connection as valid until the server closes it. */
    Mono<Boolean> validate(ValidationDepth depth) {
        return Mono.defer(() -> isClosed ? Mono.just(false) : controller.monitored(delegate.validate(depth)));
    }

    /** Cancels the running statement. After the close it does nothing, because that statement may be another user's. */
    Mono<Void> cancelRequest(Publisher<?> request) {
        return Mono.defer(() -> isClosed ? Mono.empty() : Mono.from(request).then());
    }

    /**
     * Rolls back an open transaction, and releases the connection. All subscribers share one uncancellable close. If
     * the rollback fails, or it and the earlier requests exceed the reply timeout, the running statement is stopped, the
     * connection is discarded, and no error is signalled.
     */
    Mono<Void> close() {
        return closing;
    }

    /**
     * Closes the connection after its {@code create()} subscription was cancelled, when a pool would take it back. An
     * unpooled connection stays open, unless a framework manages it and would leak it.
     */
    Mono<Void> closeAfterCancel() {
        isCancelled = isManagedByFramework || !R2dbcDrivers.isDriverObject(delegate);
        return isCancelled ? closing : Mono.empty();
    }

    /** Runs the close. Without its rollback, a pool would hand out an open transaction after a cancelled begin. */
    private Mono<Void> closeOnce() {
        isClosed = true;
        leakDetector.stop();
        // This is the usual case after a commit: nothing is left to wait for, and no later request can start.
        if (queue.runIfIdle(() -> isReleased = true)
                && !controller.needsRollback()
                && OptionalSteps.isNothing(controller.barrier().closeNow())) {
            return release(controller.mustDiscardConnection());
        }
        if (!isCancelled && controller.losesWriteAtClose()) {
            RolledBackWrites.report(leases().context(), leases().tokens().firstKey());
        }
        Mono<Void> cleanup = queue.run(() -> {
            isReleased = true;
            return controller.beforeClose(isCancelled);
        });
        return leases().runner()
                .timeouts()
                .limit(cleanup)
                .then(Mono.fromSupplier(controller::mustDiscardConnection))
                .onErrorReturn(true)
                .flatMap(this::release);
    }

    private Mono<Void> release(boolean mustDiscard) {
        isReleased = true; // a close that has timed out may still be queued
        if (queue.isIdle()) { // a commit that outlasts the close ends the transaction itself
            controller.current().end();
        }
        controller.warnIfForeign();
        Mono<Void> release = Mono.create(sink -> PooledConnections.release(
                delegate, mustDiscard, leases().runner().timeouts(), Context.of(sink.contextView()), sink::success));
        return mustDiscard ? controller.stopStatement().then(release) : release;
    }
}
