package io.reactivelock.fencing.r2dbc.internal;

import io.r2dbc.spi.Connection;
import io.reactivelock.fencing.StaleTokenException;
import io.reactivelock.fencing.internal.ApplicationTransaction;
import io.reactivelock.fencing.internal.OptionalSteps;
import io.reactivelock.fencing.internal.SessionState;
import io.reactivelock.fencing.internal.session.RequestBarrier;
import io.reactivelock.fencing.internal.text.UserStatement;
import java.util.TreeMap;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import reactor.core.publisher.Mono;
import reactor.util.context.ContextView;

/**
 * The guard's steps around one run of a statement that needs a step after it, and has its turn.
 *
 * @param transaction the open transaction, or in auto-commit one for this statement alone
 * @param sender the Context of the statement's subscriber
 * @param failIfLost fails if a lease of the connection is lost
 * @param follow learns whether the application has an open transaction afterwards
 */
record GuardSteps(
        ApplicationTransaction<Connection> transaction,
        UserStatement statement,
        ContextView sender,
        boolean isAutoCommitStatement,
        ConnectionState state,
        SessionState notes,
        Mono<Void> failIfLost,
        Function<Boolean, Mono<Void>> follow) {

    /**
     * Prepares the statement, runs the body, takes the last step, and emits whether the connection is still usable.
     *
     * @param body reads the whole reply, and reports the driver's errors to the gate instead of failing
     */
    Mono<Boolean> around(Function<RequestBarrier, Mono<Void>> body, BooleanSupplier isCancelled) {
        RequestBarrier gate = transaction.newBarrier(statement);
        state.onSendWithStepAfter(isAutoCommitStatement);
        Mono<Void> after = gate.close()
                .then(Mono.defer(() -> isCancelled.getAsBoolean() ? unlessLost() : Mono.empty()))
                .then(Mono.defer(() -> transaction.after(statement, gate.hasFailedRequest())))
                .onErrorResume(e -> follow.apply(false).then(Mono.error(e)))
                .flatMap(follow);
        Mono<Void> run = Mono.defer(() -> {
                    notes.sending(statement);
                    return body.apply(gate);
                })
                .onErrorResume(e -> {
                    gate.noteFailedRequest();
                    return after.onErrorComplete().then(Mono.error(e));
                });
        return before().then(run)
                .then(after)
                .doOnError(StaleTokenException.class, stale -> state.onRejectedCleanup())
                .doOnTerminate(() -> state.onStepEnded(transaction.isUnusable()))
                .then(Mono.fromSupplier(() -> !transaction.isUnusable()));
    }

    private Mono<Void> before() {
        Mono<Void> admitted = transaction.admit(sender, statement, isAutoCommitStatement, null);
        if (isAutoCommitStatement) {
            Mono<Void> enter =
                    Mono.defer(() -> transaction.beforeAutoCommitStatement(statement, new TreeMap<>(), Mono.empty()));
            Mono<Void> located = OptionalSteps.then(admitted, transaction::locateSchema);
            return orRollBack(located.then(enter));
        }
        return OptionalSteps.then(admitted, () -> transaction.before(statement, state.isReadOnly()))
                .then(statement.ends() ? Mono.defer(transaction::renewBarrier) : Mono.empty());
    }

    /** A lost lease cancels its work and is reported at once, so the guard must not commit behind that report. (B7) */
    private Mono<Void> unlessLost() {
        return isAutoCommitStatement && !transaction.fence().mayCommit(statement)
                ? orRollBack(failIfLost)
                : Mono.empty();
    }

    private Mono<Void> orRollBack(Mono<Void> step) {
        return step.onErrorResume(
                e -> transaction.rollBack(Mono.empty()).onErrorComplete().then(Mono.error(e)));
    }
}
