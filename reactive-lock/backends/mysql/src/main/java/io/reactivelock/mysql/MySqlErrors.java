package io.reactivelock.mysql;

import static io.reactivelock.sql.internal.SqlLockErrors.failed;

import io.r2dbc.spi.R2dbcException;
import io.r2dbc.spi.R2dbcTransientResourceException;
import io.reactivelock.LockBackendException;
import io.reactivelock.LockBackendException.Kind;
import io.reactivelock.shared.internal.StoreErrors;
import io.reactivelock.sql.internal.MySqlFailure;
import io.reactivelock.sql.internal.MySqlSessions;
import io.reactivelock.sql.internal.SqlLockErrors;
import java.util.concurrent.RejectedExecutionException;

/** Converts failures of the driver, the pool and the server to the backend's exception, with a remedy. */
final class MySqlErrors {
    // The numbers that the procedures signal. r2dbc-mariadb reads a number above 32767 as negative.
    private static final int ENDLESS = 31001;
    private static final int NO_TOKENS = 31002;
    static final int SHARED_SESSION = 31003;
    private static final int OTHER_LIMIT = 31004;
    private static final int NAME_OF_A_LOCK = 31005;

    private static final int READ_ONLY = 1290;
    private static final int OUT_OF_RANGE = 1690;
    private static final int STATEMENT_LOG = 1665;

    private MySqlErrors() {}

    /** Classifies a failure to connect. No statement was sent. */
    static LockBackendException ofConnecting(String what, Throwable error) {
        if (MySqlFailure.isLoginRejected(error, MySqlFailure::number)) {
            return failed(
                    what, Kind.PERMANENT, "cannot connect to MySQL; check the user, password and database", error);
        }
        Kind kind = error instanceof RejectedExecutionException ? Kind.PERMANENT : Kind.TRANSIENT;
        return failed(what, kind, "cannot connect to MySQL; check the address and that the server is running", error);
    }

    static LockBackendException ofStatement(String what, Throwable error) {
        if (error instanceof MySqlSessions.StatementLogException) {
            return new LockBackendException(what, Kind.PERMANENT, String.valueOf(error.getMessage()), null);
        }
        return switch (MySqlFailure.of(error)) {
            case UNKNOWN -> failed(what, Kind.UNKNOWN, "no reply from MySQL; check the server and the network", error);
            case CLOSED_IDLE -> failed(what, Kind.TRANSIENT, "the connection was closed; try again", error);
            case INTERRUPTED -> failed(what, Kind.UNKNOWN, "the statement was interrupted; try again", error);
            case EXHAUSTED ->
                failed(
                        what,
                        Kind.UNKNOWN,
                        "the MySQL server is out of memory or space; free some, and try again",
                        error);
            case FOREIGN_TRANSACTION -> failed(what, Kind.TRANSIENT, SqlLockErrors.OPEN_TRANSACTION, error);
            case NOT_PRIMARY ->
                failed(
                        what,
                        Kind.TRANSIENT,
                        "the MySQL server is a replica or read-only; connect to the primary",
                        error);
            case TRANSIENT ->
                failed(
                        what,
                        Kind.TRANSIENT,
                        "the statement met a limit or conflicted with another session; try again",
                        error);
            case PERMANENT -> failed(what, Kind.PERMANENT, remedy(error), error);
        };
    }

    private static String remedy(Throwable error) {
        if (MySqlFailure.isMissingObject(error)) {
            return "a table or procedure of the locks is missing; run createSchema(), or reactive_lock.sql,"
                    + " reactive_lock_permits.sql, reactive_lock_notes.sql and reactive_lock_revoke.sql";
        }
        if (MySqlFailure.isDenied(error)) {
            return "the MySQL user lacks a privilege; grant SELECT, INSERT, UPDATE, DELETE and EXECUTE on the database,"
                    + " and CREATE and CREATE ROUTINE for createSchema()";
        }
        return switch (MySqlFailure.number(error)) {
            case ENDLESS -> SqlLockErrors.ENDLESS;
            case NO_TOKENS, OUT_OF_RANGE -> StoreErrors.NO_TOKENS;
            case SHARED_SESSION ->
                "a proxy shares the session of the listener with other connections"
                        + "; bypass it with MySqlLockBackend.create(pool, direct)";
            case OTHER_LIMIT -> StoreErrors.OTHER_LIMIT;
            case NAME_OF_A_LOCK -> StoreErrors.OTHER_KIND;
            case STATEMENT_LOG -> "the locks need binlog_format ROW or MIXED";
            default -> "MySQL rejected the statement";
        };
    }

    /** Returns the error that a write would get, for a read that has reached a read-only server. */
    static R2dbcException readOnly() {
        return new R2dbcTransientResourceException("read_only is on", "HY000", READ_ONLY);
    }

    static LockBackendException noRow(String what) {
        return new LockBackendException(
                what, Kind.UNKNOWN, "the reply of MySQL ended without a result; check the server, and try again", null);
    }
}
