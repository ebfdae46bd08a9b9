package io.reactivelock.postgresql;

import io.r2dbc.spi.Connection;
import io.r2dbc.spi.ConnectionFactory;
import io.r2dbc.spi.R2dbcException;
import io.reactivelock.LockBackendException;
import io.reactivelock.sql.internal.BackendConnections;
import io.reactivelock.sql.internal.drivers.PostgresDrivers;
import java.io.IOException;
import java.time.Duration;
import reactor.core.publisher.Mono;

/**
 * The backend's connections. Notifications share the dedicated connection with the renewals, because PostgreSQL
 * delivers them to a session.
 */
final class PostgresConnections extends BackendConnections {
    PostgresConnections(ConnectionFactory pool, ConnectionFactory direct, Duration replyTimeout) {
        super("PostgreSQL", pool, direct, replyTimeout);
    }

    /** The backend never asks for a read-only transaction, so a rejected write applies to the whole session. */
    @Override
    protected boolean isUnusable(Throwable error) {
        return PostgresErrors.isLost(error) || PostgresErrors.READ_ONLY.equals(PostgresErrors.state(error));
    }

    @Override
    protected boolean isLost(Throwable error) {
        return (error instanceof R2dbcException || error instanceof IOException) && PostgresErrors.isLost(error);
    }

    /** The states report a table and a function that do not exist on the session's search path. */
    @Override
    protected boolean lacksSchema(Throwable error) {
        return "42P01".equals(PostgresErrors.state(error)) || "42883".equals(PostgresErrors.state(error));
    }

    @Override
    protected Mono<Void> interrupt(Connection closed) {
        return PostgresDrivers.cancelRequest(closed);
    }

    @Override
    protected LockBackendException ofConnecting(String lockName, Throwable error) {
        return PostgresErrors.ofConnecting(lockName, error);
    }

    @Override
    protected LockBackendException ofStatement(String lockName, Throwable error) {
        return PostgresErrors.ofStatement(lockName, error);
    }
}
