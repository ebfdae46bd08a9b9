package io.reactivelock.fencing.jdbc;

import io.reactivelock.fencing.internal.Reply;
import io.reactivelock.fencing.jdbc.JdbcCalls.Call;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.SQLWarning;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;
import org.postgresql.core.BaseConnection;
import org.postgresql.core.QueryExecutor;
import org.postgresql.core.TransactionState;
import org.postgresql.jdbc.AutoSave;
import org.postgresql.util.PSQLWarning;
import org.postgresql.util.ServerErrorMessage;

/** The calls of PostgreSQL's driver that JDBC lacks. An application on MySQL never loads this class. */
final class PgDriver {
    private final BaseConnection connection;

    PgDriver(Connection connection) throws SQLException {
        this.connection = connection.unwrap(BaseConnection.class);
    }

    /** Sends nothing, but waits for a running statement. */
    boolean isInTransaction() {
        return connection.getTransactionState() != TransactionState.IDLE;
    }

    /** Returns the process id in the server's greeting. A pooler sends an id of its own. */
    int backendPid() {
        return connection.getBackendPID();
    }

    /**
     * Runs a call without the driver's automatic savepoint, which would undo a failed check and let the transaction go
     * on. The server also refuses to set an isolation level after a savepoint. The switch sends nothing.
     */
    <T> T withoutAutosave(Call<T> call) throws SQLException {
        AutoSave ofApplication = connection.getAutosave();
        connection.setAutosave(AutoSave.NEVER);
        try {
            return call.run();
        } finally {
            connection.setAutosave(ofApplication);
        }
    }

    /** The guard's steps around a call of the driver. */
    interface Around<T extends @Nullable Object> {
        T run(Call<?> call) throws SQLException;
    }

    /**
     * Repeats a statement in auto-commit once, if only the guard's transaction has kept the driver from doing so. The
     * driver prepares a statement again when the server has dropped its plan, as after a migration, but not inside a
     * failed transaction. The first run has been rolled back with that transaction.
     */
    @SuppressWarnings("NullAway") // it does not read the type argument that lets a call return null
    <T extends @Nullable Object> T healing(Call<?> call, Around<T> steps) throws SQLException {
        QueryExecutor driver = connection.getQueryExecutor();
        AtomicReference<@Nullable SQLException> unhealed = new AtomicReference<>();
        try {
            return steps.run(() -> {
                try {
                    return call.run();
                } catch (SQLException e) {
                    unhealed.set(driver.willHealOnRetry(e) ? null : e);
                    throw e;
                }
            });
        } catch (SQLException e) {
            if (e != unhealed.get() || connection.isClosed() || isInTransaction() || !driver.willHealOnRetry(e)) {
                throw e;
            }
            return steps.run(call);
        }
    }

    /** Returns after the server has read the request. */
    void cancel() throws SQLException {
        connection.cancelQuery();
    }

    static Reply.Notice notice(SQLWarning warning) {
        ServerErrorMessage ofServer = warning instanceof PSQLWarning own ? own.getServerErrorMessage() : null;
        return new Reply.Notice(
                warning.getSQLState(),
                ofServer == null ? null : ofServer.getRoutine(),
                String.valueOf(warning.getMessage()));
    }
}
