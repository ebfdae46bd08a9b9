package io.reactivelock.sql.internal.drivers;

import io.r2dbc.spi.Result;
import java.util.Set;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/** The reading of a message in a reply of r2dbc-postgresql, which emits errors and notices alike. */
public final class PostgresMessages {
    private static final Set<String> ERRORS = Set.of("ERROR", "FATAL", "PANIC");

    /** The classes of SQLSTATE for success, warning and no data. */
    private static final Pattern HARMLESS = Pattern.compile("0[012]...");

    private PostgresMessages() {}

    /** The severity decides, because a notice can have any SQLSTATE. Only a proxy or a wrapper leaves it out. */
    public static boolean isError(Result.Message message) {
        String severity = PostgresDrivers.severity(message.exception()).orElse(null);
        return severity == null
                ? !HARMLESS.matcher(String.valueOf(message.sqlState())).matches()
                : ERRORS.contains(severity);
    }

    /** Returns the server's function that raised the message, if the driver shows it. */
    public static @Nullable String routine(Result.Message message) {
        return PostgresDrivers.routine(message.exception()).orElse(null);
    }
}
