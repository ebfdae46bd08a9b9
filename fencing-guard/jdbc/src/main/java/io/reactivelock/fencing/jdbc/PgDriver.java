package io.reactivelock.fencing.jdbc;

import io.reactivelock.fencing.internal.session.Reply;
import io.reactivelock.fencing.jdbc.JdbcCalls.Call;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.SQLWarning;
import org.jspecify.annotations.Nullable;
import org.postgresql.core.BaseConnection;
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
        return with(AutoSave.NEVER, call);
    }

    /**
     * Runs a statement that the application has sent in auto-commit. There the driver prepares it again when the server
     * has dropped its plan, as after a migration. Inside the guard's transaction, it needs its own savepoint for that,
     * which it sends in the same round trip, and only before a statement that returns rows.
     */
    <T extends @Nullable Object> T withSecondPlan(Call<T> call) throws SQLException {
        return connection.getAutosave() == AutoSave.NEVER ? with(AutoSave.CONSERVATIVE, call) : call.run();
    }

    private <T extends @Nullable Object> T with(AutoSave mode, Call<T> call) throws SQLException {
        AutoSave ofApplication = connection.getAutosave();
        connection.setAutosave(mode);
        try {
            return call.run();
        } finally {
            connection.setAutosave(ofApplication);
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
