package io.reactivelock.postgresql;

import io.r2dbc.spi.Connection;
import io.r2dbc.spi.ConnectionFactory;
import io.reactivelock.sql.internal.BackendConnections;
import io.reactivelock.sql.internal.drivers.PostgresDrivers;
import java.time.Duration;
import reactor.core.publisher.Mono;

/**
 * The backend's connections. Notifications share the dedicated connection with the renewals, because PostgreSQL
 * delivers them to a session.
 */
final class PostgresConnections extends BackendConnections {
    PostgresConnections(ConnectionFactory pool, ConnectionFactory direct, Duration replyTimeout) {
        super(pool, direct, replyTimeout);
    }

    @Override
    protected boolean isUnusable(Throwable error) {
        return PostgresErrors.isUnusable(error);
    }

    @Override
    protected boolean isLost(Throwable error) {
        return PostgresErrors.isClosed(error);
    }

    @Override
    protected boolean lacksSchema(Throwable error) {
        return PostgresErrors.isUndefined(error);
    }

    @Override
    protected Mono<Void> interrupt(Connection closed) {
        return PostgresDrivers.cancelRequest(closed);
    }

    @Override
    protected Throwable translate(String lockName, Throwable error) {
        return PostgresErrors.of(lockName, error, replyTimeout());
    }
}
