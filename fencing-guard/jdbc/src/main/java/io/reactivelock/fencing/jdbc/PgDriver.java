package io.reactivelock.fencing.jdbc;

import io.reactivelock.fencing.internal.Reply;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.SQLWarning;
import org.postgresql.core.BaseConnection;
import org.postgresql.core.TransactionState;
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
