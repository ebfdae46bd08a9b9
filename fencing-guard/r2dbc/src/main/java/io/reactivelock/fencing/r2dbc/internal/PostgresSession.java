package io.reactivelock.fencing.r2dbc.internal;

import io.r2dbc.postgresql.api.PostgresqlConnection;
import io.r2dbc.spi.Connection;
import io.r2dbc.spi.ValidationDepth;
import io.reactivelock.fencing.postgresql.FenceErrors;
import io.reactivelock.fencing.postgresql.FenceErrors.Stage;
import io.reactivelock.sql.internal.BorrowedConnection;
import io.reactivelock.sql.internal.ForeignTransactionException;
import io.reactivelock.sql.internal.PooledConnections;
import io.reactivelock.sql.internal.ReplyTimeouts;
import java.util.Optional;
import java.util.function.Function;
import reactor.core.publisher.Mono;

/** The guard's statements and transactions on one borrowed connection. */
record PostgresSession(BorrowedConnection borrowed, ReplyTimeouts timeouts) {
    Connection connection() {
        return borrowed.connection();
    }

    <T> Mono<T> inAutoCommit(Function<Connection, Mono<T>> statement) {
        return borrowed.inAutoCommit(send(statement));
    }

    /** Begins a transaction, runs the work if the form's opening emits true, and commits. */
    <T> Mono<T> inTransaction(TransactionForm form, Mono<T> work) {
        Mono<Optional<T>> done = borrowed.unlessInTransaction(send(form.open()))
                .onErrorMap(e -> R2dbcErrors.ERRORS.own(form.what(), Stage.OPEN, e))
                .flatMap(goOn -> goOn ? catchingStragglers(borrowed.unlessCancelled(work)) : Mono.<T>empty())
                .singleOptional();
        // the outer rollback covers a cancel that arrives after the work has succeeded
        return rollingBack(borrowed.interruptible(rollingBack(done), PostgresSession::cancelRequest)
                        .flatMap(value -> commit(form).thenReturn(value)))
                .flatMap(Mono::justOrEmpty);
    }

    /** A wrapper can hide the driver. The statement then ends by itself, at the latest with its lock timeout. */
    private static Mono<Void> cancelRequest(Connection connection) {
        return PooledConnections.bare(connection) instanceof PostgresqlConnection driver
                ? driver.cancelRequest()
                : Mono.empty();
    }

    /** Commits the transaction, unless the work has replaced it. The driver's own commit would hide warnings. */
    private Mono<Void> commit(TransactionForm form) {
        return Mono.from(connection().validate(ValidationDepth.LOCAL))
                .flatMap(isOpen -> isOpen
                        ? send(connection -> Results.committed(
                                form.what(),
                                connection.createStatement(form.commit()).fetchSize(0)))
                        : closed(form.what()))
                .onErrorMap(e -> R2dbcErrors.ERRORS.ofUser(form.what(), Stage.COMMIT, e));
    }

    /** Reports a closed connection. The driver does not repeat the server's error after an idle timeout. */
    private Mono<Void> closed(String what) {
        borrowed.markUnusable();
        return Mono.error(FenceErrors.closedBeforeCommit(what));
    }

    /**
     * Work that is stopped from another thread can still send one statement from the driver's thread. Behind a plain
     * rollback, that statement would commit without a check. It lands in the chained transaction instead, because the
     * same thread delivers this reply, and only then does the final rollback follow. (C5)
     */
    private <T> Mono<T> catchingStragglers(Mono<T> work) {
        return rollingBack(work, connection -> Results.done(connection.createStatement("ROLLBACK AND CHAIN")));
    }

    private <T> Mono<T> rollingBack(Mono<T> statements) {
        return rollingBack(statements, connection -> Mono.from(connection.rollbackTransaction()));
    }

    private <T> Mono<T> rollingBack(Mono<T> statements, Function<Connection, Mono<Void>> rollback) {
        return statements.onErrorResume(
                e -> rollback(e, rollback).then(Mono.<T>error(e).hide()));
    }

    /** Rolls back an open transaction. The driver sends statements in order, so a running statement finishes first. */
    private Mono<Void> rollback(Throwable failure, Function<Connection, Mono<Void>> rollback) {
        return Mono.defer(() -> borrowed.isUnusable() || connection().isAutoCommit() ? Mono.empty() : send(rollback))
                .onErrorResume(e -> {
                    borrowed.markUnusable();
                    if (e != failure) {
                        failure.addSuppressed(e);
                    }
                    return Mono.empty();
                });
    }

    /** Signals a rejected write. The connection stays in use only if its session confirms that it accepts writes. */
    <T> Mono<T> rejected(Throwable failure) {
        return send(connection -> Results.only(connection.createStatement("SHOW transaction_read_only"), String.class))
                .map("off"::equals)
                .onErrorReturn(false)
                .flatMap(writable -> {
                    if (writable) {
                        return Mono.error(failure);
                    }
                    borrowed.markUnusable();
                    return Mono.error(FenceErrors.ofDiscarded(failure));
                });
    }

    /** Sends a statement of the guard, and limits the wait for its reply. */
    private <T> Mono<T> send(Function<Connection, Mono<T>> statement) {
        return timeouts.limit(Mono.defer(() -> statement.apply(connection()))).doOnError(e -> {
            if (e instanceof ForeignTransactionException || R2dbcErrors.ERRORS.isLost(e)) {
                borrowed.markUnusable();
            }
        });
    }
}
