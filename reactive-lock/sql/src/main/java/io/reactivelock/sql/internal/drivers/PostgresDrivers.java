package io.reactivelock.sql.internal.drivers;

import io.r2dbc.postgresql.api.PostgresqlConnection;
import io.r2dbc.postgresql.api.PostgresqlException;
import io.r2dbc.spi.Connection;
import java.util.Objects;
import java.util.Optional;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;

/** The parts of PostgreSQL's drivers that R2DBC has no method for. An application on JDBC lacks r2dbc-postgresql. */
public final class PostgresDrivers {
    private static final boolean HAS_R2DBC = hasR2dbc();

    private PostgresDrivers() {}

    private static boolean hasR2dbc() {
        try {
            return PostgresqlConnection.class.isInterface();
        } catch (NoClassDefFoundError absent) {
            return false;
        }
    }

    /** Interrupts a statement. If a wrapper hides the driver, the statement ends by itself. */
    public static Mono<Void> cancelRequest(Connection connection) {
        Connection bare = PooledConnections.unwrap(connection);
        if (bare instanceof BridgedConnection bridged) {
            return bridged.cancelRequest();
        }
        return HAS_R2DBC && bare instanceof PostgresqlConnection driver
                ? driver.cancelRequest()
                : Mono.fromRunnable(() -> DriverParts.INTERRUPT.warnOnce(bare));
    }

    /**
     * Returns the process id in the server's greeting, or -1 if a wrapper or another version hides it. A pooler sends an
     * id of its own.
     */
    public static long handshakeSessionId(Connection connection) {
        Connection bare = PooledConnections.unwrap(connection);
        if (bare instanceof BridgedConnection bridged) {
            return bridged.handshakeSessionId();
        }
        return DriverParts.SESSION_ID
                .reach(bare, () -> R2dbcPostgresInternals.handshakeSessionId(bare))
                .map(Number::longValue)
                .orElse(-1L);
    }

    /** Returns the payloads of the notifications on a channel, unless a wrapper hides the driver. */
    public static Optional<Flux<String>> notifications(Connection connection, String channel) {
        Connection bare = PooledConnections.unwrap(connection);
        if (bare instanceof BridgedConnection bridged) {
            return bridged.notifications(channel);
        }
        return HAS_R2DBC && bare instanceof PostgresqlConnection driver
                ? Optional.of(driver.getNotifications()
                        .onBackpressureBuffer()
                        .filter(notification -> notification.getName().equals(channel))
                        .map(notification -> Objects.requireNonNullElse(notification.getParameter(), "")))
                : Optional.empty();
    }

    /** Returns the server's function that raised an error or a notice, if the driver shows it. */
    public static Optional<String> routine(Throwable report) {
        if (report instanceof BridgedConnection.Report bridged) {
            return bridged.routine();
        }
        return HAS_R2DBC && report instanceof PostgresqlException known
                ? known.getErrorDetails().getRoutine()
                : Optional.empty();
    }

    static Optional<String> severity(Throwable report) {
        return HAS_R2DBC && report instanceof PostgresqlException known
                ? Optional.ofNullable(known.getErrorDetails().getSeverityNonLocalized())
                : Optional.empty();
    }
}
