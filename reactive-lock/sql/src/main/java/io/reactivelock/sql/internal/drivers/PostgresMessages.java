package io.reactivelock.sql.internal.drivers;

import io.r2dbc.spi.Result;
import java.util.Set;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Tells errors from notices for code that reads a PostgreSQL result segment by segment, as the lock backend and the
 * guard do. r2dbc-postgresql 1.1.3 emits both as a {@code Result.Message}. Stateless.
 */
public final class PostgresMessages {
    private static final Set<String> ERROR_SEVERITIES = Set.of("ERROR", "FATAL", "PANIC");

    /** The classes of SQLSTATE for success, warning and no data. */
    private static final Pattern NON_ERROR_STATES = Pattern.compile("0[012]...");

    private PostgresMessages() {}

    /**
     * Returns whether the message is an error. The severity decides, because a notice can have any SQLSTATE. The
     * SQLSTATE is used only if a proxy or wrapper has dropped the severity.
     */
    public static boolean isError(Result.Message message) {
        String severity = PostgresDrivers.severity(message.exception()).orElse(null);
        return severity == null
                ? !NON_ERROR_STATES.matcher(String.valueOf(message.sqlState())).matches()
                : ERROR_SEVERITIES.contains(severity);
    }

    /** Returns the server's function that raised the message, if the driver exposes it. */
    public static @Nullable String routine(Result.Message message) {
        return PostgresDrivers.routine(message.exception()).orElse(null);
    }
}
