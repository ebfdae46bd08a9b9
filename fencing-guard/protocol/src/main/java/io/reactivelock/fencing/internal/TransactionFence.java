package io.reactivelock.fencing.internal;

import io.reactivelock.FencingToken;
import io.reactivelock.fencing.internal.text.UserStatement;
import io.reactivelock.fencing.postgresql.FenceCall;
import java.util.SortedMap;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;
import reactor.core.publisher.Mono;

/**
 * The statements with which an application's transactions enter their resources and pass the fences, in one kind of
 * database. An instance serves the leases of one borrower on one connection, and can serve several transactions in a
 * row. Its steps must not overlap. A step that fails needs a {@link #rollBack}.
 */
public interface TransactionFence {

    /** The guard's step after a statement that may have begun or ended a transaction. */
    enum AfterStatement {
        /** None, because the application has an open transaction. */
        STAY,
        /** A checked commit, because the statement's writes would be committed on the bare driver. */
        COMMIT,
        /** A rollback of whatever is left, because the transaction is over. */
        LEAVE
    }

    /** Returns the call that replies with a text for {@code OperatorCalls.token}. */
    FenceCall highestToken(String resource);

    /** Advances fences on the application's connection, which has no transaction and keeps none. */
    Mono<Void> advance(SortedMap<String, FencingToken> due);

    /** Advances the fences that are due, and enters the transaction that the driver's next statement will be part of. */
    Mono<Void> open(SortedMap<String, FencingToken> due);

    /** Runs the application's own begin. It must commit no write that is pending. */
    Mono<Void> begin(Mono<Void> driverCall, BeginOptions options);

    /**
     * Notes that the driver's own commit or rollback must end this transaction. The driver remembers a setting for it,
     * and would keep that setting after a COMMIT that the guard sends as text.
     */
    void endThroughDriver();

    /** Notes that the application has turned auto-commit off during the transaction, where the session has such a mode. */
    default void stayManual() {}

    /** Notes that the application has begun the transaction in auto-commit, before the guard saw the connection. */
    default void adoptFromAutoCommit() {}

    /** Tells whether the server has ended the transaction, so that the bare session would be in auto-commit again. */
    default boolean isUndone() {
        return false;
    }

    /**
     * Prepares a statement for a session in auto-commit, and advances the fences that are due. {@link #after} follows.
     *
     * @param stopAutoCommit tells the driver that several statements belong together, if the database needs that
     */
    Mono<Void> beforeAutoCommitStatement(
            UserStatement statement, SortedMap<String, FencingToken> due, Mono<Void> stopAutoCommit);

    /** Advances the fences that are due, and checks the leases in a transaction that ends at once. */
    default Mono<Void> beforeMaintenance(SortedMap<String, FencingToken> due) {
        return advance(due).then(Mono.defer(this::check));
    }

    /**
     * Prepares a statement inside a transaction. A step that the statement need not wait for starts during this call.
     *
     * @param isReadOnly whether the application has declared the transaction read-only
     * @param step lets a step of the guard doom the transaction; the statement may be sent before that step has ended
     */
    Mono<Void> before(UserStatement statement, boolean isReadOnly, UnaryOperator<Mono<Void>> step);

    /** Tells whether a prepared statement can commit by itself. */
    boolean mayCommit(UserStatement statement);

    /** Tells whether {@link #after} must follow a statement inside a transaction. */
    boolean needsStepAfter(UserStatement statement);

    /** Decides the step after a statement. */
    Mono<AfterStatement> after(UserStatement statement, boolean hasFailed);

    /** Returns the reason for which a statement cannot be fenced, with the remedy, or null if it can be. */
    @Nullable
    String obstacle(UserStatement statement, boolean isAutoCommitStatement);

    /** Returns the error of an application's statement, or a refusal if the guard has caused that error. */
    Throwable explain(Throwable error);

    /** Tells whether the next holder could have ended this session. */
    boolean hasEntered();

    /** Prepares a check that the application asks for. */
    Mono<Void> beforeOwnCheck();

    /** Demands the exact tokens, and keeps later holders out until the end of the transaction. */
    Mono<Void> check();

    /** Checks, commits, and restores the session. */
    Mono<Void> commit(Mono<Void> driverCall);

    /** Rolls back, and restores the session. */
    Mono<Void> rollBack(Mono<Void> driverCall);
}
