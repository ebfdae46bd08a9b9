package io.reactivelock.sql.internal;

import io.r2dbc.spi.R2dbcException;
import java.util.function.ToIntFunction;

/**
 * Classifies MySQL and MariaDB errors, so that the lock backend and the guard know whether a statement may have taken
 * effect, and whether its connection is still usable.
 *
 * <p>Only the error number decides the kind, and an unlisted number is {@link #PERMANENT}. r2dbc-mysql 1.4.3 and
 * r2dbc-mariadb 1.4.2 disagree on the exception classes, and one of them reports no SQLSTATE for {@code SIGNAL}.
 */
public enum MySqlFailure {
    /** The statement had no effect, and fails until something is repaired. */
    PERMANENT,
    /** The statement had no effect, and may succeed later. A deadlock or a conflict ends the whole transaction. */
    TRANSIENT,
    /** The statement had no effect, because this server or session does not accept writes. */
    NOT_PRIMARY,
    /** The statement had no effect, because the connection arrived with an open transaction. */
    FOREIGN_TRANSACTION,
    /**
     * A {@code KILL QUERY} or a time limit stopped the statement. A procedure runs no handler then: it may have
     * committed, or have left its transaction open.
     */
    INTERRUPTED,
    /**
     * The server ran out of memory or space. It can treat such an error as fatal, and a procedure runs no handler then:
     * it may have committed, or have left its transaction open.
     */
    EXHAUSTED,
    /** The statement had no effect, because the server had closed the idle session. */
    CLOSED_IDLE,
    /**
     * The error has no server error number, or reports a failure of the network, a proxy, the session or the commit.
     * The statement may have committed.
     */
    UNKNOWN;

    private static final int TABLE_EXISTS = 1050;
    private static final int PROCEDURE_EXISTS = 1304;

    public static MySqlFailure of(Throwable failure) {
        return of(number(failure));
    }

    /** Classifies an error number. Zero stands for an error that did not come from the server. */
    public static MySqlFailure of(int number) {
        return switch (number) {
            case 0, 2006, 2013, 9000 -> UNKNOWN; // not from the server; 9000 is r2dbc-mariadb's own
            case 1053, 1152, 1184, 1927, 3169 -> UNKNOWN; // shutdown, or a killed session
            case 9001 -> UNKNOWN; // ProxySQL has no server, possibly for its retry of the statement
            case 4031 -> CLOSED_IDLE;
            case 1154, 1156, 1157, 1158, 1159, 1160, 1161 -> UNKNOWN; // the server's network errors
            case 1180, 3100 -> UNKNOWN; // failure during the commit, or in its replication
            case 1290, 1792, 1836 -> NOT_PRIMARY; // read-only server or session
            case 1047, 3032 -> NOT_PRIMARY; // Galera node outside the primary component, offline mode
            case 1399, 1568 -> FOREIGN_TRANSACTION;
            case 1317, 1969, 3024 -> INTERRUPTED;
            case 1015, 1205, 1206, 1213, 3572 -> TRANSIENT; // locks; Galera reports a conflict as a deadlock
            case 1020, 3101 -> TRANSIENT; // snapshot conflict, conflict in group replication
            case 1412, 1615 -> TRANSIENT; // concurrent DDL
            case 1040, 1203, 1226, 1461, 1637 -> TRANSIENT; // limits of connections, statements and transactions
            case 1135 -> TRANSIENT; // no thread for a new connection
            case 5, 1037, 1038, 1041, 1436, 4081, 4082 -> EXHAUSTED; // memory, stack
            case 3, 1021, 1114 -> EXHAUSTED; // temporary file, disk, table
            default -> PERMANENT;
        };
    }

    /** Returns whether the connection must be replaced after a failure of this kind. */
    public boolean endsConnection() {
        return this != PERMANENT && this != TRANSIENT;
    }

    /**
     * Returns whether a failure of this kind can mean that the connection is already lost. {@link #UNKNOWN} also covers
     * timeouts and other errors on an open connection.
     */
    public boolean isLoss() {
        return this == UNKNOWN || this == CLOSED_IDLE;
    }

    /**
     * Returns whether the server has rejected the login, for example its user, password, host or database, so that a
     * retry cannot help. The causes and messages are checked too, because r2dbc-mariadb 1.4.2 wraps the server's error,
     * and drops its number during MySQL's default authentication.
     *
     * @param numbers reads the error number from a driver's exception
     */
    public static boolean isLoginRejected(Throwable failure, ToIntFunction<Throwable> numbers) {
        Throwable cause = failure.getCause();
        return switch (numbers.applyAsInt(failure)) {
            case 1044, 1045, 1049, 1130, 1251, 1698, 1820, 1862, 3118, 3159, 4151 -> true;
            default ->
                String.valueOf(failure.getMessage()).startsWith("Access denied for user")
                        || (cause != null && isLoginRejected(cause, numbers));
        };
    }

    /** Returns whether the user lacks a global privilege, or one on a database, table, column or procedure. */
    public static boolean isDenied(Throwable failure) {
        return switch (number(failure)) {
            case 1044, 1142, 1143, 1227, 1370, 1419 -> true;
            default -> false;
        };
    }

    /** Returns whether a table, column or procedure is missing. Error 1305 also reports a missing savepoint. */
    public static boolean isMissingObject(Throwable failure) {
        return switch (number(failure)) {
            case 1054, 1146, 1305 -> true;
            default -> false;
        };
    }

    /** Returns whether the table or procedure to be created already exists. */
    public static boolean isDuplicateObject(Throwable failure) {
        return number(failure) == TABLE_EXISTS || number(failure) == PROCEDURE_EXISTS;
    }

    /**
     * Returns the positive error code of an {@link R2dbcException}, and otherwise 0, even for a JDBC exception. Causes
     * are not searched.
     */
    public static int number(Throwable failure) {
        return failure instanceof R2dbcException driverError ? Math.max(0, driverError.getErrorCode()) : 0;
    }
}
