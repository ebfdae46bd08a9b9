package io.reactivelock.postgresql;

import static io.reactivelock.sql.internal.SqlLockErrors.failed;

import io.r2dbc.spi.R2dbcException;
import io.r2dbc.spi.R2dbcTransientResourceException;
import io.reactivelock.LockBackendException;
import io.reactivelock.LockBackendException.Kind;
import io.reactivelock.shared.internal.StoreErrors;
import io.reactivelock.sql.internal.SqlLockErrors;
import io.reactivelock.sql.internal.drivers.PostgresDrivers;
import java.util.Set;
import java.util.concurrent.RejectedExecutionException;
import org.jspecify.annotations.Nullable;

/** Classifies failures of the driver, the pool and PostgreSQL as transient, permanent or of unknown outcome. */
final class PostgresErrors {
    static final String READ_ONLY = "25006";

    /** The server closed a busy connection: transaction timeout, shutdown or crash. */
    private static final Set<String> CLOSED = Set.of("25P04", "57P01", "57P02");

    /** The server closed or refused an idle connection: idle timeouts or start-up. */
    private static final Set<String> CLOSED_IDLE = Set.of("25P03", "57P03", "57P05");

    private PostgresErrors() {}

    /** Classifies a failure to connect. No statement was sent. */
    static LockBackendException ofConnecting(String what, Throwable error) {
        String state = state(error);
        // Wrong password, unknown role, unknown database, or a closed backend.
        boolean refused = (state != null && (state.startsWith("28") || state.startsWith("3D")))
                || error instanceof RejectedExecutionException;
        return failed(
                what, refused ? Kind.PERMANENT : Kind.TRANSIENT, "cannot connect to PostgreSQL" + advice(state), error);
    }

    /** Returns a hint for a failure to connect. */
    private static String advice(@Nullable String state) {
        return switch (state == null ? "" : state.substring(0, 2)) {
            case "08" -> "; check the address and that the server is running";
            case "28" -> "; check the user and the password";
            case "3D" -> "; the database does not exist, so create it or correct its name";
            default -> "";
        };
    }

    /** Classifies the failure of an auto-commit statement. A statement that PostgreSQL rejects has no effect. */
    static LockBackendException ofStatement(String what, Throwable error) {
        if (error instanceof LockBackendException known) {
            return known;
        }
        String state = state(error);
        if (state == null || (isLost(error) && !CLOSED_IDLE.contains(state))) {
            return failed(what, Kind.UNKNOWN, "no reply from PostgreSQL; check the server and the network", error);
        }
        return switch (state) {
            case "25P03", "57P03", "57P05" ->
                failed(what, Kind.TRANSIENT, "the connection was closed; try again", error);
            case "40001", "40P01", "55P03", "57014" ->
                failed(
                        what,
                        Kind.TRANSIENT,
                        "the statement timed out or conflicted with another session; try again",
                        error);
            case "40003" ->
                failed(
                        what,
                        Kind.UNKNOWN,
                        "the outcome of the statement is unknown; check the server, and try again",
                        error);
            case READ_ONLY ->
                failed(
                        what,
                        Kind.TRANSIENT,
                        "the PostgreSQL server is a standby or read-only; connect to the primary",
                        error);
            case "42P01", "42883", "42703" ->
                failed(
                        what,
                        Kind.PERMANENT,
                        "the lock tables or functions are missing; run createSchema() or reactive_lock.sql",
                        error);
            case "42501" ->
                failed(
                        what,
                        Kind.PERMANENT,
                        "the PostgreSQL user lacks a privilege; grant USAGE on the schema, and SELECT, INSERT, UPDATE"
                                + " and DELETE on the reactive_lock tables",
                        error);
            case "RL001" -> failed(what, Kind.PERMANENT, SqlLockErrors.ENDLESS, error);
            case "RL002", "22003" -> failed(what, Kind.PERMANENT, StoreErrors.NO_TOKENS, error);
            case "RL004" -> failed(what, Kind.PERMANENT, StoreErrors.OTHER_LIMIT, error);
            case "RL005" -> failed(what, Kind.PERMANENT, StoreErrors.OTHER_KIND, error);
            // Class 53: too many connections, out of memory, disk full.
            default ->
                failed(
                        what,
                        state.startsWith("53") ? Kind.TRANSIENT : Kind.PERMANENT,
                        "PostgreSQL rejected the statement",
                        error);
        };
    }

    /** Returns the error that a write would get, for a read that has reached a read-only server. */
    static R2dbcException readOnly() {
        return new R2dbcTransientResourceException("transaction_read_only is on", READ_ONLY);
    }

    /** Explains a duplicate key in a revocation of permits. The holder is their primary key, and has one stand-in. */
    static LockBackendException ofRevoking(String what, LockBackendException error) {
        Throwable cause = error.getCause();
        return cause != null && "23505".equals(state(cause))
                ? failed(what, Kind.TRANSIENT, SqlLockErrors.STAND_IN_BUSY, cause)
                : error;
    }

    /** Reports a cancelled wait for a synchronous standby. A failover may lose the commit. */
    static LockBackendException unconfirmed(String what, String warning) {
        return new LockBackendException(
                what,
                Kind.UNKNOWN,
                "no standby confirmed the commit, so a failover may lose it: " + warning
                        + "; check the synchronous standby",
                null);
    }

    /**
     * Returns whether the connection is lost. The server sends its error before it closes the connection, so the pool
     * may not have noticed yet.
     */
    static boolean isLost(Throwable error) {
        String state = state(error);
        return state == null || state.startsWith("08") || CLOSED.contains(state) || CLOSED_IDLE.contains(state);
    }

    /** Returns the SQLSTATE, or null if the error has none. */
    static @Nullable String state(Throwable error) {
        if (isUnloggedOnStandby(error)) {
            return READ_ONLY;
        }
        return error instanceof R2dbcException answer ? answer.getSqlState() : null;
    }

    /** A standby cannot plan a read of the unlogged waiters, and reports "feature not supported". */
    private static boolean isUnloggedOnStandby(Throwable error) {
        return error instanceof R2dbcException answer
                && "0A000".equals(answer.getSqlState())
                && "get_relation_info".equals(PostgresDrivers.routine(error));
    }
}
