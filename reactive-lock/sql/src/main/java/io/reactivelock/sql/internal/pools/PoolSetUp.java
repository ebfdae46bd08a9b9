package io.reactivelock.sql.internal.pools;

import io.reactivelock.shared.internal.Warnings;
import io.reactivelock.sql.internal.ForeignTransactions;
import io.reactivelock.sql.internal.drivers.JdbcDrivers;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import javax.sql.DataSource;
import org.jspecify.annotations.Nullable;

/**
 * Ends the transaction that a pool's own set-up statements leave open on PostgreSQL.
 *
 * <p>With {@code autoCommit=false}, HikariCP (as of 7.1) by default does not commit after it applies {@code schema},
 * {@code connectionInitSql} or {@code connectionTestQuery}; see
 * <a href="https://github.com/brettwooldridge/HikariCP/issues/1369">its issue</a>. A rollback by this library would
 * undo those settings for all later borrowers, and a fence cannot be advanced inside that transaction. The guard and
 * the Spring integration therefore call {@link #commit} before they use a connection. Any method may block. (E5)
 */
public final class PoolSetUp {

    /** The network timeout during {@link #commit}. It equals HikariCP's default {@code validationTimeout}. */
    private static final int REPLY_TIMEOUT_MILLIS = 5000;

    /** The SQLSTATE from a PostgreSQL-compatible server that lacks {@code txid_current_if_assigned}. */
    private static final String UNDEFINED_FUNCTION = "42883";

    private static final String ADVICE =
            "Set isolateInternalQueries, and name the schema with currentSchema in the URL";

    private PoolSetUp() {}

    /**
     * Turns auto-commit on for a connection outside a pool, and applies the pool's settings that decide which tables a
     * statement finds. Returns the connection, or closes it and throws.
     */
    static Connection apply(
            Connection connection, @Nullable String catalog, @Nullable String schema, @Nullable String... initSql)
            throws SQLException {
        try {
            connection.setAutoCommit(true);
            if (catalog != null) {
                connection.setCatalog(catalog);
            }
            if (schema != null) {
                connection.setSchema(schema);
            }
            for (String sql : initSql) {
                if (sql != null) {
                    try (Statement statement = connection.createStatement()) {
                        statement.execute(sql);
                    }
                }
            }
            return connection;
        } catch (SQLException | RuntimeException e) {
            try (connection) {
                throw e;
            }
        }
    }

    /**
     * Commits the pool's set-up transaction, as the first commit of any borrower would. A transaction that has written
     * data stays open, with a warning. If the server cannot tell whether it has, the transaction is rolled back. This
     * method does nothing unless the driver is pgjdbc and {@code source} is a {@code HikariDataSource} with those
     * settings that is neither wrapped nor subclassed.
     *
     * @param connection a connection that was just borrowed from {@code source}; it is closed if this method fails
     * @return the same connection
     */
    public static Connection commit(DataSource source, Connection connection) throws SQLException {
        if (!HikariKind.leavesSetUpOpen(source)) {
            return connection;
        }
        try {
            if (JdbcDrivers.isInPostgresTransaction(JdbcConnections.unwrapPhysical(connection))) {
                commitUnlessWritten(connection);
            }
            return connection;
        } catch (SQLException | RuntimeException e) {
            try (connection) {
                throw e;
            }
        }
    }

    private static void commitUnlessWritten(Connection connection) throws SQLException {
        int previousTimeout = connection.getNetworkTimeout();
        connection.setNetworkTimeout(Runnable::run, REPLY_TIMEOUT_MILLIS);
        try {
            if (hasWritten(connection)) {
                Warnings.logOnce("The pool's init SQL has written without a commit, so a rollback undoes that write and"
                        + " the pool's session settings. " + ADVICE);
            } else {
                connection.commit();
            }
        } catch (SQLException e) {
            if (!UNDEFINED_FUNCTION.equals(e.getSQLState())) {
                throw e;
            }
            Warnings.logOnce("This server cannot show whether the pool's own statements have written, so they are"
                    + " rolled back. " + ADVICE);
            connection.rollback();
        }
        connection.setNetworkTimeout(Runnable::run, previousTimeout);
    }

    /**
     * Ends an open transaction on a connection that the lock backend has just borrowed. In manual-commit mode it is
     * committed, as by any other borrower, because a rollback could undo the pool's init SQL and so move the locks to
     * another schema. In auto-commit mode it is rolled back if it may have written.
     */
    public static void endOpenTransaction(Connection connection) throws SQLException {
        Connection physical = JdbcConnections.unwrapPhysical(connection);
        if (JdbcDrivers.hasOpenTransaction(connection, physical)) {
            boolean mayHaveWritten = !JdbcDrivers.isInPostgresTransaction(physical) || mayHaveWritten(connection);
            boolean rollsBack = mayHaveWritten && connection.getAutoCommit();
            if (rollsBack) {
                ForeignTransactions.warnOfRollback();
            } else if (mayHaveWritten) {
                Warnings.logOnce("The pool handed out a connection with an open transaction, which the lock store"
                        + " commits. Let the pool commit its init SQL, and roll back returned connections");
            }
            try (Statement end = connection.createStatement()) {
                end.execute(rollsBack ? "ROLLBACK" : "COMMIT");
            }
        }
    }

    private static boolean mayHaveWritten(Connection connection) throws SQLException {
        try {
            return hasWritten(connection);
        } catch (SQLException e) {
            if (UNDEFINED_FUNCTION.equals(e.getSQLState())) {
                return true;
            }
            throw e;
        }
    }

    private static boolean hasWritten(Connection connection) throws SQLException {
        try (Statement query = connection.createStatement();
                ResultSet result = query.executeQuery("SELECT pg_catalog.txid_current_if_assigned() IS NOT NULL")) {
            return !result.next() || result.getBoolean(1);
        }
    }

    /**
     * Warns once per data source class if a pool leaves its set-up uncommitted, but {@link #commit} has to skip it
     * because a wrapper or subclass may have added its own statements to the transaction. The caller must check that
     * the database is PostgreSQL.
     */
    public static void warnIfWrapped(DataSource source) {
        if (HikariKind.wrapsOpenSetUp(source)) {
            Warnings.logOnce("The pool behind " + source.getClass().getName() + " leaves its own statements"
                    + " uncommitted, so a rollback can undo its settings, and locked work can be refused. "
                    + ADVICE);
        }
    }
}
