package io.reactivelock.sql.internal.drivers;

import io.r2dbc.postgresql.api.PostgresqlConnection;
import io.r2dbc.postgresql.api.PostgresqlException;
import io.r2dbc.spi.Connection;
import java.util.Objects;
import java.util.Optional;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;

/**
 * PostgreSQL features that R2DBC lacks: cancel requests, notifications and error details. The lock backend and the
 * guard call them from any thread, on r2dbc-postgresql or on a {@link BridgedConnection}. Each use of r2dbc-postgresql
 * first checks that it is on the class path, because a JDBC application does not have it.
 */
public final class PostgresDrivers {
    private static final boolean HAS_R2DBC_DRIVER = hasR2dbcDriver();

    private PostgresDrivers() {}

    private static boolean hasR2dbcDriver() {
        try {
            return PostgresqlConnection.class.isInterface();
        } catch (NoClassDefFoundError absent) {
            return false;
        }
    }

    /** Asks the server to cancel the running statement. If a wrapper hides the driver, it only warns once. */
    public static Mono<Void> cancelRequest(Connection connection) {
        Connection unwrapped = PooledConnections.unwrap(connection);
        if (unwrapped instanceof BridgedConnection bridged) {
            return bridged.cancelRequest();
        }
        return HAS_R2DBC_DRIVER && unwrapped instanceof PostgresqlConnection driver
                ? driver.cancelRequest()
                : Mono.fromRunnable(() -> DriverParts.INTERRUPT.warnOnce(unwrapped));
    }

    /** Returns the payloads of the notifications on a channel, unless a wrapper hides the driver. */
    public static Optional<Flux<String>> notifications(Connection connection, String channel) {
        Connection unwrapped = PooledConnections.unwrap(connection);
        if (unwrapped instanceof BridgedConnection bridged) {
            return bridged.notifications(channel);
        }
        return HAS_R2DBC_DRIVER && unwrapped instanceof PostgresqlConnection driver
                ? Optional.of(driver.getNotifications()
                        .onBackpressureBuffer()
                        .filter(notification -> notification.getName().equals(channel))
                        .map(notification -> Objects.requireNonNullElse(notification.getParameter(), "")))
                : Optional.empty();
    }

    /** Returns the server's function that raised an error or a notice, if the driver exposes it. */
    public static Optional<String> routine(Throwable error) {
        if (error instanceof BridgedConnection.Report bridged) {
            return bridged.routine();
        }
        return HAS_R2DBC_DRIVER && error instanceof PostgresqlException serverError
                ? serverError.getErrorDetails().getRoutine()
                : Optional.empty();
    }

    /** Returns the untranslated severity of an error or a notice, such as {@code ERROR}, if the driver exposes it. */
    static Optional<String> severity(Throwable error) {
        return HAS_R2DBC_DRIVER && error instanceof PostgresqlException serverError
                ? Optional.ofNullable(serverError.getErrorDetails().getSeverityNonLocalized())
                : Optional.empty();
    }
}
