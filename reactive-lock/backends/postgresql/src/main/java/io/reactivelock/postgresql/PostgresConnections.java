package io.reactivelock.postgresql;

import io.r2dbc.spi.ConnectionFactory;
import io.reactivelock.sql.internal.BackendConnections;
import java.time.Duration;

/**
 * The backend's connections. Notifications share the dedicated connection with the renewals, because PostgreSQL
 * delivers them to a session.
 */
final class PostgresConnections extends BackendConnections {
    PostgresConnections(ConnectionFactory pool, ConnectionFactory direct, Duration replyTimeout) {
        super(pool, direct, replyTimeout, PostgresErrors::isUnusable);
    }

    @Override
    protected Throwable translate(String what, Throwable error) {
        return PostgresErrors.of(what, error, replyTimeout());
    }
}
