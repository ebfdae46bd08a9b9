package io.reactivelock.sql.internal;

import io.reactivelock.shared.internal.reflection.HiddenPart;
import io.reactivelock.sql.internal.drivers.JdbcDrivers;
import io.reactivelock.sql.internal.pools.JdbcConnections;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.SQLFeatureNotSupportedException;
import java.sql.Statement;
import java.time.Duration;
import java.util.Optional;

/**
 * Runs a fence's own queries on a connection before the application gets it.
 *
 * @param limit the timeout of each query
 */
public record JdbcSchemaProbe(Duration limit) {
    private static final HiddenPart TRANSACTION = new HiddenPart(
            "whether it is in a transaction",
            "the schema probe may roll back settings that the data source has not committed",
            "Make the wrapper delegate unwrap to the driver.");

    /**
     * Checks whether the connection's database has the guard's schema, and whether its user can use it.
     *
     * @param isShared whether the connection is in a wrapper's transaction, which the probe must not roll back
     * @param isFlagged whether the pool marks its connections as read-only
     * @return empty if the guard does not support the database
     */
    public Optional<GuardProbe.Result> run(Connection connection, boolean isShared, boolean isFlagged)
            throws SQLException {
        String sql = GuardProbe.query(connection.getMetaData().getDatabaseProductName());
        if (sql == null) {
            return Optional.empty();
        }
        String reply = isShared ? queryWithoutRollback(connection, sql) : queryForString(connection, sql);
        return Optional.of(GuardProbe.parse(reply, isFlagged));
    }

    /**
     * Returns whether a PostgreSQL connection was handed out inside a transaction. A rollback would undo that
     * transaction's settings, such as a tenant's schema. MySQL keeps its settings after a rollback.
     */
    public static boolean isInTransaction(Connection connection) throws SQLException {
        if (connection.getAutoCommit()) {
            return false;
        }
        try {
            return JdbcDrivers.isInPostgresTransaction(JdbcConnections.unwrapPhysical(connection));
        } catch (SQLException | UnsupportedOperationException cannotUnwrap) {
            if ("PostgreSQL".equals(connection.getMetaData().getDatabaseProductName())) {
                TRANSACTION.warnOnce(connection);
            }
            return false;
        }
    }

    /** Returns the single value of a query. Rolls back if the query has begun a transaction, even after a failure. */
    public String queryForString(Connection connection, String query) throws SQLException {
        if (isInTransaction(connection)) {
            return queryWithoutRollback(connection, query);
        }
        Undo rollback = () -> {
            if (!connection.isClosed() && !connection.getAutoCommit()) {
                connection.rollback();
            }
        };
        Undo restore = lowerNetworkTimeout(connection);
        try (restore;
                rollback) {
            return execute(connection, query);
        }
    }

    private String queryWithoutRollback(Connection connection, String query) throws SQLException {
        Undo restore = lowerNetworkTimeout(connection);
        try (restore) {
            return execute(connection, query);
        }
    }

    private String execute(Connection connection, String query) throws SQLException {
        try (Statement statement = connection.createStatement()) {
            if (networkTimeout(connection) < 0) {
                statement.setQueryTimeout(seconds());
            }
            try (ResultSet rows = statement.executeQuery(query)) {
                rows.next();
                return rows.getString(1);
            }
        }
    }

    /**
     * Lowers the network timeout until the result is closed. A query timeout works only while the server responds, so
     * it is just the fallback.
     */
    private Undo lowerNetworkTimeout(Connection connection) throws SQLException {
        int before = networkTimeout(connection);
        int wanted = (int) Math.min(Integer.MAX_VALUE, Math.max(1, limit.toMillis()));
        if (before < 0 || (before > 0 && before <= wanted)) {
            return () -> {};
        }
        connection.setNetworkTimeout(Runnable::run, wanted);
        return () -> {
            if (!connection.isClosed()) {
                connection.setNetworkTimeout(Runnable::run, before);
            }
        };
    }

    /** Returns -1 if the connection does not support network timeouts. */
    private static int networkTimeout(Connection connection) throws SQLException {
        try {
            return connection.getNetworkTimeout();
        } catch (SQLFeatureNotSupportedException | UnsupportedOperationException absent) {
            return -1;
        }
    }

    /** Returns whether a failed query was rejected, as opposed to having failed on a broken connection. */
    public boolean wasRejected(Connection connection) {
        try {
            return connection.isValid(seconds());
        } catch (SQLException broken) {
            return false;
        }
    }

    private int seconds() {
        return (int) Math.min(Integer.MAX_VALUE, Math.max(1, limit.toSeconds()));
    }

    private interface Undo extends AutoCloseable {
        @Override
        void close() throws SQLException;
    }
}
