package io.reactivelock.fencing.jdbc;

import io.reactivelock.fencing.internal.session.Reply;
import io.reactivelock.fencing.jdbc.JdbcCalls.Call;
import io.reactivelock.fencing.jdbc.JdbcCalls.Invocation;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.SQLWarning;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import org.postgresql.core.BaseConnection;
import org.postgresql.core.TransactionState;
import org.postgresql.jdbc.AutoSave;
import org.postgresql.util.PSQLWarning;
import org.postgresql.util.ServerErrorMessage;

/**
 * Gives the guard the features of pgjdbc 42.7 that JDBC lacks: the transaction status, the backend's process ID,
 * {@code autosave}, cancellation and the details of notices. No other class of this module refers to pgjdbc's types, so
 * an application on MySQL does not need that driver.
 */
final class PgDriver {
    /** Matches JDBC's escape syntax for a call, and captures the placeholder of its result. */
    private static final Pattern CALL_ESCAPE = Pattern.compile("(?i)\\s*+\\{\\s*+(\\?\\s*+=\\s*+)?call\\b");

    private final BaseConnection connection;

    PgDriver(Connection connection) throws SQLException {
        this.connection = connection.unwrap(BaseConnection.class);
    }

    /** Returns whether the driver turns JDBC's escape syntax into {@code CALL}. By default, it selects a function. */
    static boolean escapesToProcedure(Connection connection, String sql) throws SQLException {
        Matcher call = CALL_ESCAPE.matcher(sql);
        if (!call.lookingAt() || !connection.isWrapperFor(BaseConnection.class)) {
            return false;
        }
        return switch (connection
                .unwrap(BaseConnection.class)
                .getQueryExecutor()
                .getEscapeSyntaxCallMode()) {
            case SELECT -> false;
            case CALL_IF_NO_RETURN -> call.group(1) == null;
            case CALL -> true;
        };
    }

    /** Returns whether a transaction is open or has failed. It sends nothing, but waits for a running statement. */
    boolean isInTransaction() {
        return connection.getTransactionState() != TransactionState.IDLE;
    }

    /** Returns whether the driver sends {@code BEGIN READ ONLY}, which it never does in auto-commit mode. */
    boolean beginsReadOnly() throws SQLException {
        return !connection.getAutoCommit() && connection.hintReadOnly();
    }

    /** Returns the process ID from the handshake. A pooler such as PgBouncer reports an ID of its own. */
    int backendPid() {
        return connection.getBackendPID();
    }

    /**
     * Runs a call with {@code autosave=never}. An automatic savepoint would undo a failed check and let the transaction
     * continue, and PostgreSQL rejects a new isolation level after a savepoint. The switch sends nothing.
     */
    <T> T withoutAutosave(Call<T> call) throws SQLException {
        return with(AutoSave.NEVER, call);
    }

    /**
     * Runs an auto-commit statement with at least {@code autosave=conservative}. In auto-commit mode, pgjdbc retries a
     * statement whose cached plan is stale, as after a migration. Inside the guard's transaction, it needs a savepoint
     * for that. The savepoint costs no additional round trip.
     */
    @Nullable
    Object withStalePlanRetry(Invocation call) throws SQLException {
        return connection.getAutosave() == AutoSave.NEVER
                ? this.<@Nullable Object>with(AutoSave.CONSERVATIVE, call)
                : call.run();
    }

    private <T extends @Nullable Object> T with(AutoSave mode, Call<T> call) throws SQLException {
        AutoSave previous = connection.getAutosave();
        connection.setAutosave(mode);
        try {
            return call.run();
        } finally {
            connection.setAutosave(previous);
        }
    }

    /** Cancels the running statement from any thread, and returns after the server has read the request. */
    void cancel() throws SQLException {
        connection.cancelQuery();
    }

    static Reply.Notice notice(SQLWarning warning) {
        ServerErrorMessage serverMessage =
                warning instanceof PSQLWarning pgWarning ? pgWarning.getServerErrorMessage() : null;
        return new Reply.Notice(
                warning.getSQLState(),
                serverMessage == null ? null : serverMessage.getRoutine(),
                String.valueOf(warning.getMessage()));
    }
}
