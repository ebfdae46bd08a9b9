package io.reactivelock.mysql;

import io.r2dbc.spi.Connection;
import io.r2dbc.spi.ConnectionFactory;
import io.r2dbc.spi.R2dbcException;
import io.reactivelock.LockBackendException;
import io.reactivelock.sql.internal.BackendConnections;
import io.reactivelock.sql.internal.MySqlFailure;
import io.reactivelock.sql.internal.MySqlSessions;
import io.reactivelock.sql.internal.drivers.MySqlDrivers;
import io.reactivelock.sql.internal.drivers.PooledConnections;
import io.reactivelock.sql.internal.drivers.R2dbcDrivers;
import java.time.Duration;
import java.util.List;
import reactor.core.publisher.Mono;

/** The application's pool and one dedicated connection, with the errors of MySQL. */
final class MySqlConnections extends BackendConnections {
    MySqlConnections(ConnectionFactory pool, ConnectionFactory direct, Duration replyTimeout) {
        super("MySQL", pool, direct, replyTimeout);
    }

    @Override
    protected boolean isUnusable(Throwable error) {
        return MySqlFailure.of(error).endsConnection();
    }

    @Override
    protected boolean isLost(Throwable error) {
        return MySqlDrivers.isClosed(error)
                || (error instanceof R2dbcException && MySqlFailure.of(error).isLoss());
    }

    /** The server checks the privileges on an object before it looks whether that exists. */
    @Override
    protected boolean lacksSchema(Throwable error) {
        return MySqlFailure.isMissingObject(error) || MySqlFailure.isDenied(error);
    }

    /** A proxy that understands SQL ends the statement of a lost client by itself. */
    @Override
    protected Mono<Void> interrupt(Connection closed) {
        return MySqlSessions.directAddress(PooledConnections.unwrap(closed), R2dbcDrivers.handshakeSessionId(closed))
                .map(address -> onNewConnection(MySqlCall.kill(address)))
                .orElseGet(Mono::empty);
    }

    /** Sends a call on the pool, and emits its first row. A reply without a row has an unknown outcome. */
    <T> Mono<T> onlyRow(MySqlCall<T> call) {
        return onlyRow(call, onPool(call));
    }

    static <T> Mono<T> onlyRow(MySqlCall<T> call, Mono<List<T>> reply) {
        return reply.flatMap(
                rows -> rows.isEmpty() ? Mono.error(MySqlErrors.noRow(call.lockName())) : Mono.just(rows.get(0)));
    }

    @Override
    protected LockBackendException ofConnecting(String lockName, Throwable error) {
        return MySqlErrors.ofConnecting(lockName, error);
    }

    @Override
    protected LockBackendException ofStatement(String lockName, Throwable error) {
        return MySqlErrors.ofStatement(lockName, error);
    }
}
