package io.reactivelock.sql.internal.pools;

import io.reactivelock.shared.internal.HiddenPart;
import io.reactivelock.sql.internal.drivers.JdbcDrivers;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.Optional;
import javax.sql.DataSource;
import reactor.util.Logger;
import reactor.util.Loggers;

/**
 * Access to the driver below a JDBC pool, and the one way to remove a connection from its pool. All methods block.
 *
 * <p>JDBC's {@code abort} does not suffice: most pools pass it on and lend the dead connection again, and a driver with
 * failover replaces the aborted session. A connection therefore ends for good, and its {@link PoolKind} tells the pool.
 * Any other pool sees an abort, a failed statement and the closed driver, and a warning names it. (G10)
 */
public final class JdbcConnections {
    private static final Logger LOG = Loggers.getLogger(JdbcConnections.class);

    /** The limit for each reply while a pool's transaction is committed, as HikariCP's default for its own test. */
    private static final int SET_UP_MILLIS = 5000;

    /** A server may have only the protocol of PostgreSQL, and its borrowers must still get their connections. */
    private static final String UNKNOWN_FUNCTION = "42883";

    private static final String OWN_TRANSACTION =
            "Set isolateInternalQueries, and name the schema with currentSchema in the URL";

    private JdbcConnections() {}

    /**
     * Commits the transaction in which a pool has set up or tested a connection to PostgreSQL, as the first commit of any
     * borrower would. A rollback would undo the schema and the settings of the session for all later borrowers, and a
     * holder cannot advance inside that transaction. A transaction that has written stays open. (E5)
     *
     * @param lent a connection that the source has just lent, which a failure closes
     * @return that connection
     */
    public static Connection finishSetUp(DataSource source, Connection lent) throws SQLException {
        if (!KnownPools.leaveSetUpOpen(source)) {
            return lent;
        }
        try {
            if (JdbcDrivers.isInPostgresTransaction(ofDriver(lent))) {
                commitUnlessWritten(lent);
            }
            return lent;
        } catch (SQLException | RuntimeException e) {
            try (lent) {
                throw e;
            }
        }
    }

    private static void commitUnlessWritten(Connection lent) throws SQLException {
        int ownLimit = lent.getNetworkTimeout();
        lent.setNetworkTimeout(Runnable::run, SET_UP_MILLIS);
        try {
            if (hasWritten(lent)) {
                HiddenPart.logOnce(
                        "The pool's init SQL has written without a commit, so a rollback undoes that write and"
                                + " the pool's session settings. " + OWN_TRANSACTION);
            } else {
                lent.commit();
            }
        } catch (SQLException e) {
            if (!UNKNOWN_FUNCTION.equals(e.getSQLState())) {
                throw e;
            }
            HiddenPart.logOnce("This server cannot show whether the pool's own statements have written, so they are"
                    + " rolled back. " + OWN_TRANSACTION);
            lent.rollback();
        }
        lent.setNetworkTimeout(Runnable::run, ownLimit);
    }

    private static boolean hasWritten(Connection lent) throws SQLException {
        try (Statement question = lent.createStatement();
                ResultSet answer = question.executeQuery("SELECT pg_catalog.txid_current_if_assigned() IS NOT NULL")) {
            return !answer.next() || answer.getBoolean(1);
        }
    }

    /**
     * Warns of a pool for PostgreSQL whose statements {@link #finishSetUp} must leave uncommitted, because a wrapper or a
     * subclass may have added statements of its own to that transaction.
     */
    public static void warnOfOpenSetUp(DataSource source) {
        if (KnownPools.hideOpenSetUp(source)) {
            HiddenPart.logOnce("The pool behind " + source.getClass().getName() + " leaves its own statements"
                    + " uncommitted, so a rollback can undo its settings, and locked work can be refused. "
                    + OWN_TRANSACTION);
        }
    }

    /** Returns the driver's connection, which stays the same for each borrower. */
    public static Connection ofDriver(Connection handle) throws SQLException {
        return Handles.ofDriver(handle);
    }

    /**
     * Ends a connection for good, even during a statement, so that its pool never lends it again. The borrower must still
     * close the handle. This method never fails.
     *
     * @param source the origin of the connection
     * @param own the result of {@link #ofDriver} at the loan, because a connection that has ended no longer unwraps
     * @return false if the pool may lend the connection again, of which the log warns once
     */
    public static boolean evict(DataSource source, Connection handle, Connection own) {
        try {
            if (end(source, handle, own)) {
                return true;
            }
        } catch (SQLException | RuntimeException e) {
            LOG.debug("Could not evict a connection", e);
            quietly(() -> own.abort(Runnable::run));
        }
        HiddenPart.logOnce("A connection of " + source.getClass().getName() + " had to be closed, and this library"
                + " cannot tell whether that pool has dropped it. Let the pool validate each connection before it lends"
                + " it.");
        return false;
    }

    private static boolean end(DataSource source, Connection handle, Connection own) throws SQLException {
        // A handle is also closed if only its session has ended, and its pool may not know that yet.
        boolean wasClosed = handle.isClosed();
        if (wasClosed && (own == handle || !own.isClosed())) {
            return true; // the session behind a returned handle belongs to another borrower
        }
        Optional<PoolKind.Eviction> known = KnownPools.evict(source, handle, own);
        if (known.isEmpty() && wasClosed && KnownPools.behind(source).isPresent()) {
            return true; // a known pool has dropped the connection already
        }
        JdbcDrivers.reportAsBroken(own);
        // Agroal never takes an aborted handle back, so only an unknown pool gets this sign.
        quietly(() -> (known.isPresent() ? own : handle).abort(Runnable::run));
        quietly(() -> JdbcDrivers.closeForGood(own));
        return known.isPresent() ? known.get().finish() : finishUnknown(handle, own);
    }

    /** A driver that lends its own connections knows of their end. */
    private static boolean finishUnknown(Connection handle, Connection own) throws SQLException {
        if (own == handle) {
            return handle.isClosed();
        }
        Handles.failStatement(handle);
        return false;
    }

    private static void quietly(Step step) {
        try {
            step.run();
        } catch (SQLException | RuntimeException e) {
            LOG.debug("A connection reports an error during its eviction", e);
        }
    }

    @FunctionalInterface
    private interface Step {
        void run() throws SQLException;
    }
}
