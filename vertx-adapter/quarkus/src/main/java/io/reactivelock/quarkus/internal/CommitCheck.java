package io.reactivelock.quarkus.internal;

import io.reactivelock.blocking.internal.BoundLease;
import io.reactivelock.fencing.FencingException;
import io.reactivelock.fencing.jdbc.JdbcFencingGuard;
import jakarta.transaction.Status;
import jakarta.transaction.Synchronization;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.List;
import javax.sql.DataSource;
import org.jspecify.annotations.Nullable;

/**
 * Checks the leases of one JTA transaction, and so locks their fence rows until the commit. As an interposed
 * synchronization, it follows Hibernate's final flush. An exception makes JTA roll back.
 *
 * @param schema null if the application has no schema for each tenant
 */
record CommitCheck(
        JdbcFencingGuard guard,
        List<BoundLease> leases,
        SnapshotIsolation snapshots,
        @Nullable LibrarySchema schema) implements Synchronization {
    /** Detects a MariaDB with snapshot isolation, the default from 11.6. A failed detection is repeated. */
    static final class SnapshotIsolation {
        private volatile @Nullable Boolean isOn;

        boolean isOn(Connection connection) throws SQLException {
            Boolean known = isOn;
            if (known == null) {
                known = detect(connection);
                isOn = known;
            }
            return known;
        }

        private static boolean detect(Connection connection) throws SQLException {
            if (!connection.getMetaData().getDatabaseProductVersion().contains("MariaDB")) {
                return false;
            }
            try (Statement statement = connection.createStatement();
                    ResultSet variable = statement.executeQuery("SHOW VARIABLES LIKE 'innodb_snapshot_isolation'")) {
                return variable.next() && "ON".equals(variable.getString(2));
            }
        }
    }

    @Override
    public void beforeCompletion() {
        for (BoundLease bound : leases) {
            RuntimeException loss = bound.loss();
            if (loss != null) {
                throw loss;
            }
        }
        // Agroal returns the transaction's own connection.
        try (Connection connection = ((DataSource) guard.fence()).getConnection()) {
            LibrarySchema.Statements check = snapshots.isOn(connection)
                    ? () -> checkWithoutSnapshotIsolation(connection)
                    : () -> check(connection);
            if (schema == null) {
                check.run();
            } else {
                schema.runInside(connection, check);
            }
        } catch (SQLException | FencingException e) {
            // The blocking client throws a guard's exception unwrapped if it is the cause of an SQLException.
            throw new IllegalStateException(
                    "the fence check on the default datasource failed",
                    e instanceof SQLException ? e : new SQLException(e));
        }
    }

    private void check(Connection connection) throws SQLException {
        for (BoundLease bound : leases) {
            guard.check(connection, bound.lease().name(), bound.lease().token());
        }
    }

    /**
     * Snapshot isolation refuses to lock a fence row that has changed since the transaction's first read. That would
     * fail a valid holder after the check of an inner transaction. Without it, the check compares with the newest row.
     */
    private void checkWithoutSnapshotIsolation(Connection connection) throws SQLException {
        try (Statement statement = connection.createStatement()) {
            statement.execute(
                    "SET @fencing_guard_snapshot = @@innodb_snapshot_isolation, innodb_snapshot_isolation = OFF");
            try {
                check(connection);
            } finally {
                statement.execute("SET innodb_snapshot_isolation = @fencing_guard_snapshot");
            }
        }
    }

    @Override
    public void afterCompletion(int status) {
        if (status == Status.STATUS_COMMITTED) {
            leases.forEach(BoundLease::committed);
        } else {
            leases.stream().filter(BoundLease::isLost).forEach(BoundLease::disturbed);
        }
    }
}
