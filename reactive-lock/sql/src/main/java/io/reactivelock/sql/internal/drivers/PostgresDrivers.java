package io.reactivelock.sql.internal.drivers;

import io.r2dbc.postgresql.api.PostgresqlConnection;
import io.r2dbc.postgresql.api.PostgresqlException;
import io.r2dbc.spi.Connection;
import io.r2dbc.spi.Result;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;

/**
 * PostgreSQL features that R2DBC lacks: cancel requests, notifications and error details. The lock backend and the
 * guard call them from any thread, on r2dbc-postgresql or on a {@link BridgedConnection}. Each use of r2dbc-postgresql
 * first checks that it is on the class path, because a JDBC application does not have it.
 */
public final class PostgresDrivers {
    private static final boolean HAS_R2DBC_DRIVER = hasR2dbcDriver();
    private static final Set<String> ERROR_SEVERITIES = Set.of("ERROR", "FATAL", "PANIC");

    /** The SQLSTATE classes for success, warning and no data. */
    private static final Pattern NON_ERROR_STATES = Pattern.compile("0[012]...");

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

    /**
     * Returns the payloads of the notifications on a channel, or empty if a wrapper hides the driver. The caller must
     * execute {@code LISTEN} itself.
     */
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

    /** Returns the server's function that raised an error or a notice, or null if the driver does not expose it. */
    public static @Nullable String routine(Throwable error) {
        if (error instanceof BridgedConnection.Report bridged) {
            return bridged.routine().orElse(null);
        }
        return HAS_R2DBC_DRIVER && error instanceof PostgresqlException serverError
                ? serverError.getErrorDetails().getRoutine().orElse(null)
                : null;
    }

    /**
     * Returns true if a result segment is an error, and false for a notice; r2dbc-postgresql 1.1.3 emits both as a
     * {@code Result.Message}. The severity decides, because a notice can have any SQLSTATE. The SQLSTATE is used only
     * if the severity is unavailable, as on a bridged JDBC connection and behind some proxies and wrappers.
     */
    public static boolean isError(Result.Message message) {
        String severity = HAS_R2DBC_DRIVER && message.exception() instanceof PostgresqlException serverError
                ? serverError.getErrorDetails().getSeverityNonLocalized()
                : null;
        return severity == null
                ? !NON_ERROR_STATES.matcher(String.valueOf(message.sqlState())).matches()
                : ERROR_SEVERITIES.contains(severity);
    }
}
