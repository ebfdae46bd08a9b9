package io.reactivelock.fencing.r2dbc.internal;

import io.r2dbc.spi.Connection;
import io.r2dbc.spi.ValidationDepth;
import io.reactivelock.fencing.FencingGuardException;
import io.reactivelock.fencing.FencingGuardException.Kind;
import io.reactivelock.fencing.mysql.internal.MySqlBegin;
import io.reactivelock.fencing.mysql.internal.MySqlErrors;
import io.reactivelock.fencing.mysql.internal.MySqlFence;
import io.reactivelock.fencing.mysql.internal.MySqlTransaction;
import io.reactivelock.fencing.postgresql.FenceErrors;
import io.reactivelock.fencing.postgresql.FenceErrors.Stage;
import io.reactivelock.sql.internal.BorrowedConnection;
import io.reactivelock.sql.internal.ForeignTransactionException;
import io.reactivelock.sql.internal.ReplyTimeouts;
import java.util.Optional;
import java.util.function.Function;
import org.reactivestreams.Publisher;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;

/**
 * The guard's statements and transactions on one borrowed connection to MySQL.
 *
 * @param interrupt stops the running statement of a session, from another connection
 */
record MySqlSession(
        BorrowedConnection borrowed,
        ReplyTimeouts timeouts,
        MySqlErrors errors,
        Function<MySqlBegin, Mono<Void>> interrupt) {

    <T> Mono<T> inAutoCommit(Function<Connection, Mono<T>> statement) {
        return borrowed.inAutoCommit(send(statement));
    }

    /** Begins a transaction, runs the work unless the reply says that it is done, and commits. */
    <T> Mono<T> inTransaction(
            String what,
            Function<Connection, Mono<String>> open,
            Function<? super Connection, ? extends Publisher<? extends T>> work,
            Mono<Void> commit) {
        // the work runs to completion, because a cancel after its first value would skip its remaining statements
        Mono<T> value = Flux.<T>defer(() -> Connections.ofWork(borrowed.connection(), work))
                .reduce((first, later) -> first);
        return borrowed.unlessInTransaction(send(open))
                .map(MySqlBegin::parse)
                .onErrorResume(e -> rolledBack(errors.own(what, Stage.OPEN, e)))
                .flatMap(begun -> interruptible(begun, begun.isToRun() ? value : Mono.<T>empty()))
                .flatMap(result -> unlessClosed(what, commit).thenReturn(result).onErrorResume(this::rolledBack))
                .flatMap(Mono::justOrEmpty);
    }

    /** Commits a transaction of {@link MySqlTransaction#begin}. A failed reset does not undo the commit. */
    Mono<Void> commit(String what) {
        return send(MySqlTransaction.STILL_OPEN)
                .onErrorMap(e -> errors.own(what, Stage.OPEN, e))
                .then(send(MySqlTransaction.COMMIT).onErrorMap(e -> ofCommit(what, e)))
                .then(send(MySqlTransaction.RESET)
                        .doOnError(e -> borrowed.markUnusable())
                        .onErrorComplete());
    }

    /** Commits a transaction of {@link MySqlFence#begin}. Only the procedure's own row confirms the commit. */
    Mono<Void> commitGuarded(String what) {
        return send(connection ->
                        Results.only(connection.createStatement(Results.unprepared(MySqlFence.COMMIT)), String.class))
                .filter(MySqlFence.COMMITTED::equals)
                .single()
                .onErrorMap(e -> ofCommit(what, e))
                .then();
    }

    /** An error that is not the server's says nothing about the commit. */
    private Throwable ofCommit(String what, Throwable error) {
        Throwable translated = errors.own(what, Stage.COMMIT, error);
        if (translated != error) {
            return translated;
        }
        borrowed.markUnusable();
        return new FencingGuardException(
                Kind.UNKNOWN, what + ": no confirmation, so it may have been committed: " + error, error);
    }

    /**
     * A cancel ends with a closed connection, after the rollback. No late interrupt can then hit another statement, and
     * no unread reply can reach the next borrower.
     */
    private <T> Mono<Optional<T>> interruptible(MySqlBegin begun, Mono<T> work) {
        Mono<Optional<T>> done = borrowed.unlessCancelled(work).singleOptional().onErrorResume(this::rolledBack);
        return borrowed.interruptible(done, connection -> interrupt.apply(begun))
                .doOnError(e -> borrowed.isCancelled(), e -> borrowed.markUnusable());
    }

    private Mono<Void> unlessClosed(String what, Mono<Void> commit) {
        return Mono.from(borrowed.connection().validate(ValidationDepth.LOCAL)).flatMap(isOpen -> {
            if (isOpen) {
                return commit;
            }
            borrowed.markUnusable();
            return Mono.error(FenceErrors.closedBeforeCommit(what));
        });
    }

    /** The drivers send statements in order, so a running statement finishes before the rollback. */
    private <T> Mono<T> rolledBack(Throwable failure) {
        Mono<T> signal = Mono.<T>error(failure).hide();
        if (borrowed.isUnusable()) {
            return signal;
        }
        return send(MySqlTransaction.ROLLBACK)
                .then(Mono.defer(this::resetUnlessCancelled))
                .onErrorResume(e -> {
                    borrowed.markUnusable();
                    if (e != failure && !borrowed.isCancelled()) {
                        failure.addSuppressed(e);
                    }
                    return Mono.empty();
                })
                .doOnSuccess(reset -> discardAfter(failure))
                .then(signal);
    }

    /** Cancelled work may still be sending a statement from another thread. Auto-commit would commit it unguarded. */
    private Mono<Void> resetUnlessCancelled() {
        if (borrowed.isCancelled()) {
            borrowed.markUnusable();
            return Mono.empty();
        }
        // Work that an inner timeout has stopped can have sent a statement behind the first rollback.
        return send(MySqlTransaction.ROLLBACK).then(send(MySqlTransaction.RESET));
    }

    private Mono<Void> send(String sql) {
        return send(connection -> Results.done(connection.createStatement(sql)));
    }

    /** Sends a statement of the guard, and limits the wait for its reply. */
    private <T> Mono<T> send(Function<Connection, Mono<T>> statement) {
        return timeouts.limit(Mono.defer(() -> statement.apply(borrowed.connection())))
                .onErrorMap(errors::isForeignTransaction, e -> new ForeignTransactionException())
                .doOnError(this::discardAfter);
    }

    private void discardAfter(Throwable error) {
        if (error instanceof ForeignTransactionException || errors.endsConnection(error)) {
            borrowed.markUnusable();
        }
    }
}
