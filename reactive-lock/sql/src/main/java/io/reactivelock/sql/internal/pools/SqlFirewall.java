package io.reactivelock.sql.internal.pools;

import java.sql.SQLException;
import java.util.Objects;
import java.util.stream.Stream;

/**
 * Recognises the errors of Druid's {@code wall} filter (as of Druid 1.2), which rejects this library's SQL before it is
 * sent. They have no SQLSTATE, so the guard and the JDBC lock backend would otherwise report a lost connection with an
 * unknown outcome.
 */
public final class SqlFirewall {
    private static final String REJECTION = "sql injection violation";

    /** The SQLSTATE for an access rule violation. */
    private static final String SQL_STATE = "42000";

    /** MySQL's {@code ER_NOT_ALLOWED_COMMAND}. */
    private static final int ERROR_CODE = 1148;

    private SqlFirewall() {}

    /** Translates the filter's error into a permanent one that names the fix. Returns any other error unchanged. */
    public static SQLException explained(SQLException failure) {
        return isRejection(failure)
                ? new SQLException(
                        "Druid's wall filter rejects this library's SQL; use a pool without that filter",
                        SQL_STATE,
                        ERROR_CODE,
                        failure)
                : failure;
    }

    /** Returns whether the filter's error is anywhere in the cause chain. */
    public static boolean hasCaused(Throwable failure) {
        return Stream.iterate(failure, Objects::nonNull, Throwable::getCause)
                .anyMatch(cause -> cause instanceof SQLException error && isRejection(error));
    }

    private static boolean isRejection(SQLException failure) {
        return failure.getSQLState() == null
                && String.valueOf(failure.getMessage()).startsWith(REJECTION);
    }
}
