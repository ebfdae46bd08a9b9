package io.reactivelock.spring.internal.pools;

import io.reactivelock.shared.internal.HiddenPart;
import io.reactivelock.sql.internal.drivers.JdbcDrivers;
import io.reactivelock.sql.internal.pools.JdbcConnections;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.SQLFeatureNotSupportedException;
import java.sql.Statement;
import java.time.Duration;

/**
 * The questions that a fence sends on a connection before its borrower gets it.
 *
 * @param limit the longest wait for a reply
 */
record JdbcSchemaProbe(Duration limit) {
    private static final HiddenPart TRANSACTION = new HiddenPart(
            "whether it is in a transaction",
            "a fence can undo the settings that its source has left uncommitted",
            "Let the wrapper pass unwrap on to the driver.");

    /**
     * Asks whether a connection can be fenced.
     *
     * @param isShared whether the connection is in the transaction of a wrapper, which the question must not end
     */
    ProbeResult access(Connection connection, boolean isShared) throws SQLException {
        String sql = ProbeResult.query(connection.getMetaData().getDatabaseProductName());
        if (sql == null) {
            return ProbeResult.of(PoolState.OTHER_PRODUCT);
        }
        return ProbeResult.parse(isShared ? reply(connection, sql) : text(connection, sql), connection.isReadOnly());
    }

    /**
     * Tells whether the source has lent a connection to PostgreSQL inside a transaction. A rollback would undo the
     * settings of that transaction, such as the schema of a tenant. MySQL keeps its settings after a rollback.
     */
    static boolean isInTransaction(Connection connection) throws SQLException {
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

    /** Returns the one value of a query, and ends the transaction that it has begun, even after a failure. */
    String text(Connection connection, String query) throws SQLException {
        if (isInTransaction(connection)) {
            return reply(connection, query);
        }
        Undo end = () -> {
            if (!connection.isClosed() && !connection.getAutoCommit()) {
                connection.rollback();
            }
        };
        Undo restore = limitNetwork(connection);
        try (restore;
                end) {
            return send(connection, query);
        }
    }

    private String reply(Connection connection, String query) throws SQLException {
        Undo restore = limitNetwork(connection);
        try (restore) {
            return send(connection, query);
        }
    }

    private String send(Connection connection, String query) throws SQLException {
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

    /** A statement's own timeout needs a server that answers, so it serves only sources that lack this one. */
    private Undo limitNetwork(Connection connection) throws SQLException {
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

    /** Returns -1 if the source has no such setting. */
    private static int networkTimeout(Connection connection) throws SQLException {
        try {
            return connection.getNetworkTimeout();
        } catch (SQLFeatureNotSupportedException | UnsupportedOperationException absent) {
            return -1;
        }
    }

    /** Tells whether a failed question was rejected, and has not been lost with its connection. */
    boolean wasRejected(Connection connection) {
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
