package io.reactivelock.sql.internal;

import io.r2dbc.spi.R2dbcException;
import io.r2dbc.spi.R2dbcNonTransientResourceException;
import io.r2dbc.spi.R2dbcTransientException;
import org.jspecify.annotations.Nullable;

/**
 * Classifies SQL Server errors, so that the lock backend and the guard know whether a statement may have taken effect,
 * and whether its connection is still usable.
 *
 * <p>The error number takes precedence over the exception class, because r2dbc-mssql 1.0.7 chooses that class by
 * severity, and so reports a failover as a denied permission.
 */
public enum SqlServerFailure {
    /** The statement had no effect, and fails until something is repaired. */
    PERMANENT,
    /** The statement had no effect, and may succeed later on the same connection. */
    TRANSIENT,
    /** The statement had no effect, because this server does not serve the database for writing. */
    NOT_PRIMARY,
    /**
     * The error is not from the server, as after a timeout, or it ended the session. The statement may have committed.
     */
    UNKNOWN;

    private static final int LOCK_TIMEOUT = 1222;
    private static final int DUPLICATE_KEY = 2627;
    private static final int DUPLICATE_INDEX_KEY = 2601;
    private static final int OBJECT_EXISTS = 2714;

    /** Classifies the exception itself, not its causes. One without an error number is {@link #UNKNOWN}. */
    public static SqlServerFailure of(Throwable failure) {
        return switch (number(failure)) {
            case 0 -> UNKNOWN; // not from the server
            case 596, 40197 -> UNKNOWN; // session killed, or cut off by a reconfiguration
            case 3906 -> NOT_PRIMARY; // read-only database
            case 976, 978, 983, 988, 3948 -> NOT_PRIMARY; // role of an availability replica
            case 921, 922, 927, 941, 952, 4060, 40613 -> NOT_PRIMARY; // database not open
            case 926, 954, 955, 956, 979, 982, 4221 -> NOT_PRIMARY; // suspect database, mirror, replica not ready
            case 6005 -> NOT_PRIMARY; // shutdown
            case 1204, 1205, LOCK_TIMEOUT, 3960 -> TRANSIENT; // locks, deadlock, snapshot conflict
            case 10928, 10929, 10936, 40501, 49918, 49919, 49920 -> TRANSIENT; // limits of Azure SQL
            default -> bySeverity(failure);
        };
    }

    private static SqlServerFailure bySeverity(Throwable failure) {
        if (failure instanceof R2dbcNonTransientResourceException) {
            return UNKNOWN; // a fatal error can strike during the commit
        }
        return failure instanceof R2dbcTransientException ? TRANSIENT : PERMANENT;
    }

    /**
     * Returns whether a driver error requires a new connection. It is false for anything but an {@code R2dbcException},
     * such as an error of the application, although {@link #of} classifies that as {@link #UNKNOWN}.
     */
    public static boolean endsConnection(Throwable failure) {
        return failure instanceof R2dbcException && (of(failure) == NOT_PRIMARY || of(failure) == UNKNOWN);
    }

    public static boolean isDuplicateKey(Throwable failure) {
        return number(failure) == DUPLICATE_KEY || number(failure) == DUPLICATE_INDEX_KEY;
    }

    public static boolean isLockTimeout(@Nullable Throwable failure) {
        return failure != null && number(failure) == LOCK_TIMEOUT;
    }

    static boolean isDuplicateTable(Throwable failure) {
        return number(failure) == OBJECT_EXISTS;
    }

    private static int number(Throwable failure) {
        return failure instanceof R2dbcException driverError ? driverError.getErrorCode() : 0;
    }
}
