package io.reactivelock.mysql;

import io.r2dbc.spi.R2dbcException;
import io.r2dbc.spi.R2dbcTransientResourceException;
import io.reactivelock.LockBackendException;
import io.reactivelock.LockBackendException.Kind;
import io.reactivelock.shared.internal.Texts;
import io.reactivelock.sql.internal.ForeignTransactionException;
import io.reactivelock.sql.internal.MySqlFailure;
import io.reactivelock.sql.internal.MySqlSessions;
import io.reactivelock.sql.internal.NoConnectionException;
import io.reactivelock.sql.internal.SqlValues;
import java.time.Duration;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeoutException;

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

    private static final String ENDLESS_HINT = "the lock's row was edited and never expires; reset its held_until";
    private static final String FOREIGN_HINT =
            "the pool returned a connection on which the application has left a transaction open"
                    + "; commit or roll back before you close a connection";

    private MySqlErrors() {}

    /** Classifies any failure of a call. */
    static LockBackendException of(String what, Throwable error, Duration timeout) {
        if (error instanceof LockBackendException known) {
            return known;
        }
        if (error instanceof NoConnectionException) {
            Throwable cause = error.getCause();
            return cause == null ? noConnection(what, timeout) : ofConnecting(what, cause);
        }
        if (error instanceof MySqlSessions.StatementLogException) {
            return new LockBackendException(what, Kind.PERMANENT, String.valueOf(error.getMessage()), null);
        }
        if (error instanceof ForeignTransactionException) {
            return new LockBackendException(what, Kind.TRANSIENT, FOREIGN_HINT, null);
        }
        return error instanceof TimeoutException
                ? new LockBackendException(
                        what,
                        Kind.UNKNOWN,
                        "no reply from MySQL within " + Texts.duration(timeout) + "; check the server and the network",
                        null)
                : ofStatement(what, error);
    }

    private static LockBackendException noConnection(String what, Duration within) {
        return new LockBackendException(
                what,
                Kind.TRANSIENT,
                "no connection to MySQL within " + Texts.duration(within)
                        + "; the pool is exhausted, or the server does not answer; enlarge the pool, or check the server",
                null);
    }

    /** Classifies a failure to connect. No statement was sent. */
    private static LockBackendException ofConnecting(String what, Throwable error) {
        if (MySqlFailure.isLoginRejected(error, MySqlFailure::number)) {
            return failed(
                    what, Kind.PERMANENT, "cannot connect to MySQL; check the user, password and database", error);
        }
        Kind kind = error instanceof RejectedExecutionException ? Kind.PERMANENT : Kind.TRANSIENT;
        return failed(what, kind, "cannot connect to MySQL; check the address and that the server is running", error);
    }

    private static LockBackendException ofStatement(String what, Throwable error) {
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
            case FOREIGN_TRANSACTION -> failed(what, Kind.TRANSIENT, FOREIGN_HINT, error);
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
            String message = String.valueOf(error.getMessage());
            if (message.contains("reactive_lock_permit") || message.contains("reactive_lock_limit")) {
                return "the tables or procedures for permits are missing; run createSchema() or reactive_lock_permits.sql";
            }
            return message.contains("reactive_lock_note")
                    ? "the table or procedures for notes are missing; run createSchema() or reactive_lock_notes.sql"
                    : "the lock tables or procedures are missing; run createSchema() or reactive_lock.sql";
        }
        if (MySqlFailure.isDenied(error)) {
            return "the MySQL user lacks a privilege; grant SELECT, INSERT, UPDATE, DELETE and EXECUTE on the database,"
                    + " and CREATE and CREATE ROUTINE for createSchema()";
        }
        return switch (MySqlFailure.number(error)) {
            case ENDLESS -> ENDLESS_HINT;
            case NO_TOKENS, OUT_OF_RANGE ->
                "the fencing tokens of this lock are used up; check tokenAbove, and use another name";
            case SHARED_SESSION ->
                "a proxy shares the session of the listener with other connections"
                        + "; bypass it with MySqlLockBackend.create(pool, direct)";
            case OTHER_LIMIT -> "all requests for permits of one name need the same limit";
            case NAME_OF_A_LOCK ->
                "a lock and permits with one name would not exclude each other; give the permits another name,"
                        + " or replace the lock with all permits or a write lock";
            case STATEMENT_LOG -> "the locks need binlog_format ROW or MIXED";
            default -> "MySQL rejected the statement";
        };
    }

    /** Returns the error that a write would get, for a read that has reached a read-only server. */
    static R2dbcException readOnly() {
        return new R2dbcTransientResourceException("read_only is on", "HY000", READ_ONLY);
    }

    static LockBackendException endless(String what) {
        return new LockBackendException(what, Kind.PERMANENT, ENDLESS_HINT, null);
    }

    static LockBackendException noRow(String what) {
        return new LockBackendException(
                what, Kind.UNKNOWN, "the reply of MySQL ended without a result; check the server, and try again", null);
    }

    private static LockBackendException failed(String what, Kind kind, String hint, Throwable error) {
        return new LockBackendException(what, kind, hint + " (" + SqlValues.quote(error) + ")", error);
    }
}
