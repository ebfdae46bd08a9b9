package io.reactivelock.spring.internal.pools;

import io.reactivelock.blocking.internal.ThreadLeases;
import io.reactivelock.fencing.jdbc.JdbcFencingGuard;
import io.reactivelock.sql.internal.pools.JdbcConnections;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Detects an unknown wrapper that hands out the connection of a transaction which it manages itself. A fence around
 * such a wrapper would miss the commit, and would roll the work back at every {@code close()}. The detection sends no
 * SQL and ends no transaction. Thread-safe.
 *
 * <pre>
 * observation                                                          conclusion
 * -------------------------------------------------------------------  ----------
 * the connection is in auto-commit mode                                not shared
 * it stays open after close()                                          shared
 * a second checkout returns the same physical connection, and the      shared
 * data source has returned auto-commit connections before
 * </pre>
 */
final class SharedConnectionDetector {
    /**
     * The URLs whose pools disable auto-commit themselves. They skip the second checkout, during which lock holders
     * could wait for each other in a busy pool.
     */
    private final Set<String> withoutAutoCommit = ConcurrentHashMap.newKeySet();

    private volatile boolean hasSeenAutoCommit;

    /** The connection to use after the detection, and whether it is shared. */
    record Result(Connection connection, boolean isShared) {}

    /** Returns whether a newly borrowed connection is in auto-commit mode, and remembers if it is. */
    boolean recordAutoCommit(Connection connection) throws SQLException {
        boolean isAutoCommit = connection.getAutoCommit();
        if (isAutoCommit) {
            hasSeenAutoCommit = true;
        }
        return isAutoCommit;
    }

    /** Examines an unused connection. This may close it and borrow another, so use only the one in the result. */
    Result examine(Connection first, ThreadLeases.Call<Connection, SQLException> borrow) throws SQLException {
        Connection connection = first;
        try {
            if (first.getAutoCommit() || !JdbcFencingGuard.supports(first)) {
                return new Result(first, false);
            }
            first.close();
            boolean staysOpen = !first.isClosed();
            connection = borrow.run();
            // A second checkout can block on an exhausted pool, so skip it if the source never uses auto-commit.
            return new Result(connection, staysOpen || (hasSeenAutoCommit && isHandedOutTwice(connection, borrow)));
        } catch (SQLException | RuntimeException e) {
            Connection abandoned = connection;
            try (abandoned) {
                throw e;
            }
        }
    }

    private boolean isHandedOutTwice(Connection connection, ThreadLeases.Call<Connection, SQLException> borrow)
            throws SQLException {
        String url = String.valueOf(connection.getMetaData().getURL());
        if (withoutAutoCommit.contains(url)) {
            return false;
        }
        try (Connection second = borrow.run()) {
            if (JdbcConnections.unwrapPhysical(second) == JdbcConnections.unwrapPhysical(connection)) {
                return true;
            }
            withoutAutoCommit.add(url);
            return false;
        }
    }
}
