package io.reactivelock.fencing.r2dbc.internal;

import io.r2dbc.spi.Connection;
import io.r2dbc.spi.Statement;
import io.r2dbc.spi.ValidationDepth;
import io.reactivelock.fencing.internal.Gate;
import io.reactivelock.fencing.internal.Reply;
import io.reactivelock.fencing.internal.Sql;
import io.reactivelock.fencing.internal.SqlSession;
import io.reactivelock.sql.internal.MySqlDrivers;
import io.reactivelock.sql.internal.PooledConnections;
import io.reactivelock.sql.internal.PostgresDrivers;
import io.reactivelock.sql.internal.Wire;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;
import reactor.util.context.Context;

/**
 * One R2DBC connection.
 *
 * @param isBorrowed false for a caller's connection, which stays in use after a cancel
 */
record R2dbcSession(R2dbcPool pool, Connection connection, boolean isBorrowed) implements SqlSession<Connection> {
    /**
     * Keeps r2dbc-mariadb from preparing a statement on the server. Prepared statements pile up there (G7), later ones
     * overtake them, and the driver can misread the reply to a PREPARE.
     */
    private static final String AS_TEXT = "/*text*/ ";

    R2dbcSession {
        MySqlDrivers.repairQueue(connection);
    }

    /** Reads the reply to its end even after a cancel, because drivers leak or misread the rest of a reply. */
    @Override
    public Mono<Reply> send(Sql sql) {
        return Mono.defer(() -> {
            Mono<Reply> reply = ReplyReader.read(statement(sql), pool.isMySql());
            return isBorrowed ? reply : reply.cache();
        });
    }

    private Statement statement(Sql sql) {
        Statement statement =
                connection.createStatement(pool.isMySql() && !sql.isOfUser() ? AS_TEXT + sql.text() : sql.text());
        int index = 0;
        for (Object value : sql.values()) {
            if (value instanceof RecordedBinds.Bind ofUser) {
                ofUser.accept(statement, index++);
            } else {
                statement.bind(index++, Objects.requireNonNull(value));
            }
        }
        // a fetch size would make the driver prepare a text of several statements
        return index == 0 ? statement.fetchSize(0) : statement;
    }

    @Override
    public Mono<Reply> sendAll(List<String> statements) {
        return Flux.fromIterable(statements).concatMap(sql -> send(Sql.of(sql))).last();
    }

    @Override
    public State state() {
        return connection.isAutoCommit() ? State.AUTO_COMMIT : State.OPEN;
    }

    @Override
    public Mono<Boolean> isConnected() {
        return Mono.defer(() -> Mono.from(connection.validate(ValidationDepth.LOCAL)));
    }

    @Override
    public Object identity() {
        return PooledConnections.bare(connection);
    }

    @Override
    public Connection handle(Gate gate) {
        return R2dbcHandle.of(this, gate);
    }

    @Override
    public long greetedId() {
        return pool.isMySql() ? MySqlDrivers.greetedId(connection) : PostgresDrivers.greetedId(connection);
    }

    @Override
    public Optional<Wire> wire() {
        return PooledConnections.wire(connection);
    }

    @Override
    public void abort() {
        PooledConnections.abort(connection, pool.timeouts()).subscribe();
    }

    @Override
    public Mono<Void> interrupt() {
        return PooledConnections.cancelRequest(connection);
    }

    @Override
    public Mono<SqlSession<Connection>> second() {
        return pool.beside();
    }

    @Override
    public void close(boolean isUnusable, Context context, Runnable then) {
        PooledConnections.giveBack(connection, isUnusable, pool.timeouts(), context, then);
    }
}
