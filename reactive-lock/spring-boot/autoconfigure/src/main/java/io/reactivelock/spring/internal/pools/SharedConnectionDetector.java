package io.reactivelock.spring.internal.pools;

import io.reactivelock.blocking.internal.ThreadLeases;
import io.reactivelock.fencing.jdbc.JdbcFencingGuard;
import io.reactivelock.sql.internal.pools.JdbcConnections;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Finds out whether an unknown wrapper owns the transaction of the connection that it has lent. A fence above such a
 * wrapper would miss the commit, and would roll the work back at each close. The test sends no SQL, and ends no
 * transaction. Thread-safe.
 *
 * <pre>
 * the connection                                                      is
 * ------------------------------------------------------------------  ----------
 * is in auto-commit                                                   not shared
 * stays open after its close                                          shared
 * has the session of a second loan, and the source also lends others  shared
 * in auto-commit
 * </pre>
 */
final class SharedConnectionDetector {
    /**
     * The addresses whose pools have turned auto-commit off themselves. Their holders need no second loan, for which
     * they would wait for each other in a busy pool.
     */
    private final Set<String> withoutAutoCommit = ConcurrentHashMap.newKeySet();

    private volatile boolean isRuledOut;
    private volatile boolean lendsInAutoCommit;

    /** The connection to use after the test. */
    record Loan(Connection connection, boolean isShared) {}

    void ruleOut() {
        isRuledOut = true;
    }

    boolean isRuledOut() {
        return isRuledOut;
    }

    /** Returns whether a connection that the source has just lent is in auto-commit. */
    boolean noteMode(Connection connection) throws SQLException {
        boolean isAutoCommit = connection.getAutoCommit();
        if (isAutoCommit) {
            lendsInAutoCommit = true;
        }
        return isAutoCommit;
    }

    /** Takes over a connection that nobody has used yet. */
    Loan examine(Connection first, ThreadLeases.Call<Connection, SQLException> borrow) throws SQLException {
        Connection connection = first;
        try {
            if (isRuledOut || first.getAutoCommit() || !JdbcFencingGuard.supports(first)) {
                return new Loan(first, false);
            }
            first.close();
            boolean isKept = !first.isClosed();
            connection = borrow.run();
            // A second loan can wait for an exhausted pool, so a source that never uses auto-commit is spared it.
            return new Loan(connection, isKept || (lendsInAutoCommit && isLentAgain(connection, borrow)));
        } catch (SQLException | RuntimeException e) {
            Connection abandoned = connection;
            try (abandoned) {
                throw e;
            }
        }
    }

    private boolean isLentAgain(Connection connection, ThreadLeases.Call<Connection, SQLException> borrow)
            throws SQLException {
        String address = String.valueOf(connection.getMetaData().getURL());
        if (withoutAutoCommit.contains(address)) {
            return false;
        }
        try (Connection second = borrow.run()) {
            if (JdbcConnections.unwrapPhysical(second) == JdbcConnections.unwrapPhysical(connection)) {
                return true;
            }
            withoutAutoCommit.add(address);
            return false;
        }
    }
}
