package io.reactivelock.postgresql;

import io.r2dbc.spi.Connection;
import io.r2dbc.spi.IsolationLevel;
import io.r2dbc.spi.Readable;
import io.r2dbc.spi.Result;
import io.r2dbc.spi.Statement;
import io.reactivelock.sql.internal.BackendCall;
import io.reactivelock.sql.internal.BorrowedConnection;
import io.reactivelock.sql.internal.SqlValues;
import io.reactivelock.sql.internal.StandbyWarning;
import io.reactivelock.sql.internal.drivers.PostgresDrivers;
import java.util.List;
import java.util.function.Function;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;

/**
 * One auto-commit statement, with its parameters and the reader of its rows.
 *
 * @param lockName the lock name for error messages, or {@link BackendCall#NO_LOCK}
 * @param sql the SQL text
 * @param parameters the values of the placeholders, in order
 * @param reader converts a row
 * @param <T> the type of a converted row
 */
record SqlCall<T>(String lockName, String sql, List<Object> parameters, Function<? super Readable, ? extends T> reader)
        implements BackendCall<T> {
    private static final String BEGIN = "BEGIN ISOLATION LEVEL READ COMMITTED";

    /** Sends the statement and reads the whole reply, because only its end confirms the commit. */
    @Override
    public Mono<List<T>> on(Connection connection) {
        Flux<T> rows = sent(connection);
        return (needsTransaction(connection)
                        ? Flux.mergeSequential(command(connection, BEGIN), rows, command(connection, "COMMIT"))
                        : rows)
                .collectList()
                .onErrorStop(); // a subscriber's onErrorContinue must not skip an error of the server
    }

    /** A call with its own transaction can fail inside it. That error stands, because the COMMIT is already sent. */
    @Override
    public Mono<List<T>> on(BorrowedConnection borrowed) {
        Mono<List<T>> rows = on(borrowed.connection());
        return needsTransaction(borrowed.connection())
                ? borrowed.unlessInTransaction(rows).doOnError(e -> borrowed.markUnusable())
                : borrowed.inAutoCommit(rows);
    }

    /** A statement that has waited for a row must see the row's latest version, which needs READ COMMITTED. */
    private static boolean needsTransaction(Connection connection) {
        return !IsolationLevel.READ_COMMITTED.equals(connection.getTransactionIsolationLevel());
    }

    private Flux<T> sent(Connection connection) {
        return Flux.defer(() -> answer(SqlValues.bound(connection, sql, parameters)));
    }

    private Flux<T> command(Connection connection, String command) {
        return Flux.defer(() -> answer(connection.createStatement(command)));
    }

    private Flux<T> answer(Statement statement) {
        return Flux.from(statement.execute())
                .concatMap(result -> result.filter(this::isRow).map(reader));
    }

    /** Throws for a message that fails the call. {@code Result.flatMap} would subscribe once for each segment. */
    private boolean isRow(Result.Segment segment) {
        if (segment instanceof Result.Message message) {
            if (PostgresDrivers.isError(message)) {
                throw message.exception();
            }
            if (StandbyWarning.matches(message.sqlState(), PostgresDrivers.routine(message.exception()))) {
                throw PostgresErrors.unconfirmed(lockName, message.message());
            }
        }
        return segment instanceof Result.RowSegment;
    }
}
