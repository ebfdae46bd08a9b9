package io.reactivelock.fencing.jdbc;

import io.reactivelock.fencing.FencingGuardException;
import io.reactivelock.fencing.FencingGuardException.Kind;
import io.reactivelock.fencing.jdbc.JdbcCalls.Step;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.SQLTransientException;

/**
 * Recognises and explains a connection that takes part in a JTA transaction. The transaction manager commits below the
 * guard's proxy, so only {@link JdbcFencingGuard#check} can fence such a transaction. JDBC has no getter for the
 * enlistment, but it requires an enlisted connection to refuse {@code rollback()} and {@code setAutoCommit(true)}.
 */
final class JtaErrors {
    static final String ADVICE = "under JTA, borrow the connection from the original pool, and call"
            + " JdbcFencingGuard.check(connection, resource, token) in each transaction";

    private JtaErrors() {}

    /** Runs a call that a pool refuses during a JTA transaction, and replaces that refusal by a permanent error. */
    static void explainRefusal(Connection connection, Step call) throws SQLException {
        try {
            call.run();
        } catch (SQLException e) {
            boolean isConnectionFailure = e instanceof SQLTransientException
                    || String.valueOf(e.getSQLState()).startsWith("08")
                    || connection.isClosed();
            if (isConnectionFailure) {
                throw e;
            }
            throw new FencingGuardException(
                    Kind.PERMANENT,
                    "the pool does not let the guard control the transaction (" + e.getMessage() + "); " + ADVICE,
                    e);
        }
    }
}
