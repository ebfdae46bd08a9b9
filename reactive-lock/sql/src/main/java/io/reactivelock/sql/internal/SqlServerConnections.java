package io.reactivelock.sql.internal;

import io.r2dbc.spi.Connection;
import io.r2dbc.spi.ConnectionFactory;
import io.r2dbc.spi.R2dbcTimeoutException;
import io.r2dbc.spi.Row;
import io.r2dbc.spi.Statement;
import io.reactivelock.shared.internal.Texts;
import io.reactivelock.sql.internal.drivers.PooledConnections;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.TimeoutException;
import java.util.function.Function;
import java.util.function.UnaryOperator;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;

/**
 * Runs the statements of the SQL Server lock backend and guard on an R2DBC pool. It limits the waits for a connection
 * and a reply, and evicts broken connections. Only {@link #send} also sets the lock timeout. This class is thread-safe
 * and does not block. (G10)
 */
public final class SqlServerConnections {
    private final R2dbcConnectionTemplate template;
    private final ReplyTimeouts timeouts;
    private final Duration lockTimeout;
    private final Duration connectTimeout;

    public SqlServerConnections(
            ConnectionFactory pool, Duration lockTimeout, Duration replyTimeout, Duration connectTimeout) {
        this.lockTimeout = lockTimeout;
        this.connectTimeout = connectTimeout;
        this.timeouts = new ReplyTimeouts(replyTimeout);
        this.template = new R2dbcConnectionTemplate(
                Objects.requireNonNull(pool, "pool"), new ReplyTimeouts(connectTimeout), timeouts);
    }

    /**
     * Runs work on a borrowed connection, without a deadline; {@link #rows} limits each statement. A cancellation
     * during the work discards the connection, because a statement or a transaction may still be open. So does an error
     * for which {@link SqlServerFailure#endsConnection} holds.
     */
    public <T> Mono<T> use(Function<Connection, Mono<T>> work) {
        return template.withConnection(
                        borrowed -> borrowed.unlessCancelled(Mono.defer(() -> work.apply(borrowed.connection())))
                                .doOnError(
                                        e -> borrowed.isCancelled() || SqlServerFailure.endsConnection(e),
                                        e -> borrowed.markUnusable()))
                .onErrorMap(NoConnectionException.class, this::translateConnectError);
    }

    private Throwable translateConnectError(NoConnectionException failure) {
        Throwable cause = failure.getCause();
        return cause == null
                ? new R2dbcTimeoutException("no connection within " + Texts.duration(connectTimeout))
                : cause;
    }

    /**
     * Runs a statement with parameters under the lock timeout. The setting does not outlast the statement, because the
     * driver sends both through {@code sp_executesql}.
     */
    public <T> Flux<T> send(String sql, UnaryOperator<Statement> bind, Function<Row, T> read) {
        String bounded = "SET LOCK_TIMEOUT " + lockTimeout.toMillis() + ";\n" + sql;
        return use(connection -> rows(connection, bounded, bind, read)).flatMapIterable(rows -> rows);
    }

    /** Runs a statement without parameters, and without setting the lock timeout. */
    public Mono<Void> execute(String sql) {
        return use(connection -> rows(connection, sql, statement -> statement, row -> true))
                .then();
    }

    /**
     * Runs {@code IF ... CREATE TABLE}, which is not atomic: another instance may create the table in between. The
     * resulting error is ignored.
     */
    public Mono<Void> createTable(String sql) {
        return execute(sql).onErrorComplete(SqlServerFailure::isDuplicateTable);
    }

    /**
     * Runs a statement on the given connection, and emits its rows once the whole reply has arrived. The server sends
     * the rows of an {@code OUTPUT} clause even if the statement then fails.
     */
    public <T> Mono<List<T>> rows(
            Connection connection, String sql, UnaryOperator<Statement> bind, Function<Row, T> read) {
        // a fetch size of zero keeps the driver from opening a cursor
        return timeouts.limit(Flux.defer(() -> bind.apply(connection.createStatement(sql))
                                .fetchSize(0)
                                .execute())
                        .concatMap(result -> result.map((row, metadata) -> read.apply(row)))
                        .collectList())
                .onErrorMap(
                        TimeoutException.class,
                        e -> new R2dbcTimeoutException("no reply within " + Texts.duration(timeouts.length()), e));
    }

    /**
     * Closes the physical connection, so that the server rolls back its transaction and the pool evicts it. The
     * borrower must still release it.
     */
    public Mono<Void> abort(Connection connection) {
        return PooledConnections.abort(connection, timeouts);
    }
}
