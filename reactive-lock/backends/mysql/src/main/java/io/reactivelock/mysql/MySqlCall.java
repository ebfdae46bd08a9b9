package io.reactivelock.mysql;

import io.r2dbc.spi.Connection;
import io.r2dbc.spi.Readable;
import io.r2dbc.spi.Result;
import io.r2dbc.spi.Statement;
import io.reactivelock.sql.internal.BackendCall;
import io.reactivelock.sql.internal.BorrowedConnection;
import io.reactivelock.sql.internal.ForeignTransactions;
import io.reactivelock.sql.internal.MySqlAddress;
import io.reactivelock.sql.internal.MySqlFailure;
import io.reactivelock.sql.internal.MySqlSessions;
import io.reactivelock.sql.internal.SqlValues;
import io.reactivelock.sql.internal.drivers.PooledConnections;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.function.Function;
import java.util.function.Predicate;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;

/**
 * One plain statement in auto-commit mode, or one call of a procedure that begins and commits its own transaction.
 *
 * <p>Each reply is read to its end. Only the end confirms the commit, and after a cancel r2dbc-mariadb closes the
 * connection when the last packet of a procedure arrives.
 *
 * @param lockName the lock name for error messages, or {@link BackendCall#NO_LOCK}
 * @param procedure whether the call works in any commit mode, and refuses an open transaction by itself
 * @param exchange sends the statement and emits its converted rows
 * @param <T> the type of a converted row
 */
record MySqlCall<T>(String lockName, boolean procedure, Function<Connection, Mono<List<T>>> exchange)
        implements BackendCall<T> {
    /**
     * Without this prefix, r2dbc-mariadb prepares each CALL on the server, and with {@code useServerPrepStmts} every
     * statement. That pins the session in a proxy, and fails for some statements without parameters. And after one
     * failed PREPARE on a connection, version 1.4.2 caches each later statement under the text of another.
     */
    private static final String UNPREPARED = "/*text*/ ";

    /** Returns a call that emits the rows of a query or a procedure. */
    static <T> MySqlCall<T> rows(
            String lockName, String sql, List<?> parameters, Function<? super Readable, T> reader) {
        return new MySqlCall<>(
                lockName, sql.startsWith("CALL "), connection -> read(bound(connection, sql, parameters), reader));
    }

    /** Returns a call that emits one number: the rows that a plain statement has matched. */
    static MySqlCall<Long> count(String lockName, String sql, List<?> parameters) {
        return new MySqlCall<>(
                lockName,
                false,
                connection -> count(connection, sql, parameters).map(List::of));
    }

    /** Returns a call that ends an abandoned session, and emits no rows. */
    static MySqlCall<Void> kill(MySqlAddress address) {
        Function<Readable, String> idAndState = row -> row.get(0) + " " + row.get(MySqlAddress.STATE, String.class);
        return new MySqlCall<>(
                NO_LOCK,
                false,
                connection -> address.killUnlessCommitting(
                                "CONNECTION", sql -> read(bound(connection, sql, List.of()), idAndState))
                        .thenReturn(List.of()));
    }

    /**
     * Binds the parameters, and bytes in hexadecimal. r2dbc-mariadb would put raw bytes into the statement's text, and
     * MySQL then fails every query of its process list while that statement runs.
     *
     * @param sql a statement in which each question mark is a placeholder
     */
    static Statement bound(Connection connection, String sql, List<?> parameters) {
        StringBuilder text = new StringBuilder(UNPREPARED);
        List<Object> values = new ArrayList<>(parameters.size());
        int copied = 0;
        for (Object parameter : parameters) {
            int placeholder = sql.indexOf('?', copied);
            text.append(sql, copied, placeholder).append(placeholder(parameter));
            values.add(parameter instanceof byte[] bytes ? HexFormat.of().formatHex(bytes) : parameter);
            copied = placeholder + 1;
        }
        return SqlValues.bound(
                connection, text.append(sql, copied, sql.length()).toString(), values);
    }

    private static String placeholder(Object parameter) {
        if (parameter instanceof byte[] bytes) {
            // MariaDB's mode EMPTY_STRING_IS_NULL reads an empty parameter as NULL
            return bytes.length == 0 ? "COALESCE(UNHEX(?), X'')" : "UNHEX(?)";
        }
        return "?";
    }

    static <T> Mono<List<T>> read(Statement statement, Function<? super Readable, T> reader) {
        return Flux.from(statement.execute())
                .concatMap(result -> result.map(reader))
                .collectList();
    }

    private static Mono<Long> count(Connection connection, String sql, List<?> parameters) {
        return Flux.defer(() -> bound(connection, sql, parameters).execute())
                .concatMap(Result::getRowsUpdated)
                .reduce(0L, Long::sum);
    }

    /** Returns a call that emits no rows instead of an expected error, and so keeps its connection. */
    MySqlCall<T> emptyOn(Predicate<Throwable> expected) {
        return new MySqlCall<>(
                lockName, procedure, connection -> exchange.apply(connection).onErrorReturn(expected, List.of()));
    }

    /** Leaves auto-commit on. */
    @Override
    public Mono<List<T>> on(Connection connection) {
        Mono<List<T>> rows = sent(connection);
        // a subscriber's onErrorContinue must not skip an error of the server (G11)
        return (isAutoCommit(connection) ? rows : toAutoCommit(connection).then(rows)).onErrorStop();
    }

    @Override
    public Mono<List<T>> on(BorrowedConnection borrowed) {
        return inAutoCommit(borrowed)
                .doOnError(
                        e -> MySqlFailure.of(e) == MySqlFailure.FOREIGN_TRANSACTION,
                        e -> ForeignTransactions.warnOfRollback());
    }

    /**
     * A plain statement on a connection with {@code autocommit = 0} switches that setting for its own duration. With a
     * separate COMMIT instead, a paused client would keep the row locked.
     */
    private Mono<List<T>> inAutoCommit(BorrowedConnection borrowed) {
        Connection connection = borrowed.connection();
        if (procedure) {
            return MySqlSessions.loadSettings(PooledConnections.unwrap(connection), sql -> texts(connection, sql))
                    .then(sent(connection))
                    .onErrorStop();
        }
        if (isAutoCommit(connection)) {
            return borrowed.inAutoCommit(sent(connection)).onErrorStop();
        }
        return toAutoCommit(connection)
                .flatMap(wasOff -> wasOff ? restoring(borrowed) : borrowed.inAutoCommit(sent(connection)))
                .onErrorStop();
    }

    private Mono<List<T>> restoring(BorrowedConnection borrowed) {
        return sent(borrowed.connection())
                .delayUntil(rows -> texts(borrowed.connection(), MySqlSessions.RESTORE)
                        // The call has committed, so its result stands. The pool replaces the connection.
                        .doOnError(e -> borrowed.markUnusable())
                        .onErrorComplete())
                .doOnError(e -> borrowed.markUnusable());
    }

    private Mono<List<T>> sent(Connection connection) {
        return Mono.defer(() -> exchange.apply(connection));
    }

    private static boolean isAutoCommit(Connection connection) {
        return connection.isAutoCommit() && MySqlSessions.isKnownToAutoCommit(PooledConnections.unwrap(connection));
    }

    private static Mono<Boolean> toAutoCommit(Connection connection) {
        return MySqlSessions.toAutoCommit(
                PooledConnections.unwrap(connection), !connection.isAutoCommit(), sql -> texts(connection, sql));
    }

    private static Mono<List<String>> texts(Connection connection, String sql) {
        return Mono.defer(() ->
                read(bound(connection, sql, List.of()), row -> String.valueOf(row.get(0, String.class))));
    }
}
