package io.reactivelock.sql.internal.pools;

import java.sql.SQLException;
import java.util.Objects;
import java.util.stream.Stream;

/**
 * The {@code wall} filter of Druid, which rejects statements of this library before they are sent. Its error has no
 * SQLSTATE, and would otherwise count as a lost connection with an unknown outcome.
 */
public final class SqlFirewall {
    private static final String REJECTION = "sql injection violation";

    /** The standard's state for a violated access rule, and MySQL's number for a command that is not allowed. */
    private static final String STATE = "42000";

    private static final int NUMBER = 1148;

    private SqlFirewall() {}

    /** Returns the filter's error as a permanent one with its remedy, and any other error as it is. */
    public static SQLException explained(SQLException failure) {
        return isRejection(failure)
                ? new SQLException(
                        "Druid's wall filter rejects this library's SQL; use a pool without that filter",
                        STATE,
                        NUMBER,
                        failure)
                : failure;
    }

    public static boolean hasCaused(Throwable failure) {
        return Stream.iterate(failure, Objects::nonNull, Throwable::getCause)
                .anyMatch(cause -> cause instanceof SQLException error && isRejection(error));
    }

    private static boolean isRejection(SQLException failure) {
        return failure.getSQLState() == null
                && String.valueOf(failure.getMessage()).startsWith(REJECTION);
    }
}
