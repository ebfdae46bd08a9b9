package io.reactivelock.quarkus.internal;

import io.reactivelock.blocking.internal.ThreadLeases;
import io.reactivelock.blocking.internal.WriteFencing;
import io.reactivelock.fencing.jdbc.JdbcFencingGuard;
import io.reactivelock.sql.internal.GuardProbe;
import io.reactivelock.sql.internal.drivers.JdbcDrivers;
import io.reactivelock.sql.internal.pools.JdbcConnections;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import org.jspecify.annotations.Nullable;

/**
 * Wraps the connections of a JDBC datasource other than the guard's. If its database has the guard's schema and accepts
 * this user's writes, they are fenced. Otherwise a lock holder may only read.
 */
final class SecondaryPool implements AgroalFence.Wrapper {
    private final Datasource<?> datasource;
    private final JdbcFencingGuard guard;

    /** The reason why the pool is not fenced. It is empty if the pool is, and null before the first probe. */
    private volatile @Nullable String obstacle;

    SecondaryPool(Datasource<?> datasource, JdbcFencingGuard guard) {
        this.datasource = datasource;
        this.guard = guard;
    }

    /** Lock holders repeat a negative probe, so that a new schema or a promoted replica needs no restart. */
    @Override
    public Connection wrap(Connection checkout) throws SQLException {
        String reason = obstacle;
        if (reason == null
                || (!reason.isEmpty() && !ThreadLeases.fencedBy(guard.fence()).isEmpty())) {
            try {
                reason = ThreadLeases.<String, SQLException>shielded(null, () -> probe(checkout));
                obstacle = reason;
            } catch (SQLException e) {
                reason = "the search for the guard's schema has failed (" + e.getMessage() + ")";
            }
        }
        return reason.isEmpty()
                ? guard.fenced(checkout)
                : guard.dataSource().unwrap(WriteFencing.class).rejectWrites(checkout, datasource.rejection(reason));
    }

    private String probe(Connection connection) throws SQLException {
        String sql = GuardProbe.query(connection.getMetaData().getDatabaseProductName());
        if (sql == null) {
            return "the guard needs PostgreSQL, MySQL or MariaDB";
        }
        String reply = query(connection, sql);
        if (reply.charAt(0) != '0') {
            return "it is read-only";
        }
        return switch (reply.charAt(1)) {
            case '0' -> "its database lacks the guard's schema, which fencing_guard.sql creates";
            case '3' -> "";
            default -> "its user lacks the privileges on the guard's schema";
        };
    }

    /** Ends a transaction that the query begins, but keeps one with the settings of the application's interceptor. */
    private String query(Connection connection, String sql) throws SQLException {
        boolean beginsTransaction = !connection.getAutoCommit()
                && !JdbcDrivers.isInPostgresTransaction(JdbcConnections.unwrapPhysical(connection));
        int timeout = connection.getNetworkTimeout();
        connection.setNetworkTimeout(Runnable::run, (int)
                Math.min(Integer.MAX_VALUE, guard.options().replyTimeout().toMillis()));
        try (Statement statement = connection.createStatement();
                ResultSet row = statement.executeQuery(sql)) {
            row.next();
            return row.getString(1);
        } finally {
            if (!connection.isClosed()) {
                if (beginsTransaction) {
                    connection.rollback();
                }
                connection.setNetworkTimeout(Runnable::run, timeout);
            }
        }
    }
}
