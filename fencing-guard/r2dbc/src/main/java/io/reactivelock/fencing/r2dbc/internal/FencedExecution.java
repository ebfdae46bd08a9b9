package io.reactivelock.fencing.r2dbc.internal;

import io.r2dbc.spi.Connection;
import io.reactivelock.fencing.StaleTokenException;
import io.reactivelock.fencing.internal.application.ApplicationTransaction;
import io.reactivelock.fencing.internal.call.OptionalSteps;
import io.reactivelock.fencing.internal.session.RequestBarrier;
import io.reactivelock.fencing.internal.text.UserStatement;
import java.util.TreeMap;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import reactor.core.publisher.Mono;
import reactor.util.context.ContextView;

/**
 * Surrounds one execution of an application's statement with the guard's own SQL. For a write in auto-commit, that is
 * usually a transaction with an entry check and a commit check. A statement that can commit by itself may run under
 * session-level locks instead. For SQL that may begin or end a transaction, the last step finds out whether one is
 * open.
 *
 * <p>{@link BufferedRequest} runs it while the connection's queue is held, and never cancels it. The steps continue on
 * the driver's threads.
 *
 * @param transaction the open transaction, or in auto-commit a new one for this statement
 * @param sender the Context of the statement's subscriber
 */
record FencedExecution(
        TransactionController controller,
        ApplicationTransaction<Connection> transaction,
        UserStatement statement,
        ContextView sender,
        boolean isAutoCommitStatement) {

    /**
     * Runs the step before the statement, the body, and the step after it. Emits whether the connection is still
     * usable, which does not imply that the statement has succeeded. An error of a step or of the body fails the Mono.
     *
     * @param body sends the statement and reads the whole reply; it reports driver errors to the barrier
     * @param isCancelled whether the application has cancelled its subscription
     */
    Mono<Boolean> run(Function<RequestBarrier, Mono<Void>> body, BooleanSupplier isCancelled) {
        RequestBarrier barrier = transaction.newBarrier(statement);
        Mono<Void> after = barrier.close()
                .then(Mono.defer(() -> isCancelled.getAsBoolean() ? rollBackIfLeaseLost() : Mono.empty()))
                .then(Mono.defer(() -> transaction.after(statement, barrier.hasFailedRequest())))
                .onErrorResume(
                        e -> controller.afterStatement(transaction, false).then(Mono.error(e)))
                .flatMap(staysOpen -> controller.afterStatement(transaction, staysOpen));
        Mono<Void> execute = Mono.defer(() -> {
                    controller.sessionState.sending(statement);
                    return body.apply(barrier);
                })
                .onErrorResume(e -> {
                    barrier.noteFailedRequest();
                    return after.onErrorComplete().then(Mono.error(e));
                });
        return before().then(execute)
                .then(after)
                .doOnError(StaleTokenException.class, stale -> controller.markSuspect())
                .doOnTerminate(() -> controller.endExecution(this))
                .then(Mono.fromSupplier(() -> !transaction.isUnusable()));
    }

    private Mono<Void> before() {
        Mono<Void> admitted = transaction.admit(sender, statement, isAutoCommitStatement, null);
        if (isAutoCommitStatement) {
            Mono<Void> enter =
                    Mono.defer(() -> transaction.beforeAutoCommitStatement(statement, new TreeMap<>(), Mono.empty()));
            Mono<Void> located = OptionalSteps.then(admitted, transaction::locateSchema);
            return rollBackOnError(located.then(enter));
        }
        return OptionalSteps.then(admitted, () -> transaction.before(statement, controller.isReadOnly()))
                .then(statement.ends() ? Mono.defer(transaction::renewBarrier) : Mono.empty());
    }

    /**
     * Rolls back a cancelled auto-commit statement and fails if a lease is lost, unless the statement may have
     * committed by itself. The loss cancels the work and is reported to the caller at once, so the guard must not
     * commit afterwards. (B7)
     */
    private Mono<Void> rollBackIfLeaseLost() {
        boolean canRollBack = isAutoCommitStatement && !transaction.fence().mayCommit(statement);
        return canRollBack ? rollBackOnError(controller.failIfLeaseLost()) : Mono.empty();
    }

    private Mono<Void> rollBackOnError(Mono<Void> step) {
        return step.onErrorResume(
                e -> transaction.rollBack(Mono.empty()).onErrorComplete().then(Mono.error(e)));
    }
}
