package io.reactivelock.sql.internal.pools;

import io.reactivelock.shared.internal.Warnings;
import io.reactivelock.shared.internal.reflection.ForeignType;
import io.reactivelock.sql.internal.drivers.JdbcDrivers;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.sql.Wrapper;
import java.util.List;
import java.util.Optional;
import javax.sql.DataSource;
import reactor.util.Logger;
import reactor.util.Loggers;

/**
 * Unwraps and evicts pooled JDBC connections, for the guard and the JDBC lock backend. Any method may block. A
 * <em>handle</em> is the connection that a pool returns; the <em>physical</em> connection is the driver's, below it.
 *
 * <p>{@link Connection#abort} alone does not evict: most pools forward it and hand out the dead connection again, and a
 * driver with failover reconnects. {@link #evict} therefore closes the physical connection permanently, and notifies
 * the pool through its {@link PoolKind}. For an unknown pool, it aborts the handle and runs a failing statement on it,
 * so that the pool may notice. (G10)
 */
public final class JdbcConnections {
    private static final Logger LOG = Loggers.getLogger(JdbcConnections.class);

    private JdbcConnections() {}

    static Optional<Object> unwrap(Wrapper wrapper, ForeignType type) {
        return unwrap(wrapper, type.visibleFrom(wrapper.getClass()));
    }

    /**
     * Unwraps to the first of {@code types} that is available. It skips {@code isWrapperFor}, because older versions of
     * Tomcat's pool return false for their own {@code PooledConnection}.
     */
    static Optional<Object> unwrap(Wrapper wrapper, List<Class<?>> types) {
        for (Class<?> type : types) {
            try {
                Object inner = wrapper.unwrap(type);
                if (type.isInstance(inner)) {
                    return Optional.of(inner);
                }
            } catch (SQLException | RuntimeException absent) {
                LOG.trace("A wrapper has no {}", type.getName());
            }
        }
        return Optional.empty();
    }

    /**
     * Returns the driver's connection, which is the same object for each borrower. The known drivers' types are tried
     * first, because some pools return their own handle for {@code unwrap(Connection.class)}. With an unknown or hidden
     * driver, the result may therefore still be a handle.
     */
    public static Connection unwrapPhysical(Connection handle) throws SQLException {
        Optional<Object> known = unwrap(handle, JdbcDrivers.connectionTypes(handle));
        return known.isPresent() ? (Connection) known.get() : handle.unwrap(Connection.class);
    }

    /**
     * Executes a statement on a closed connection, so that the pool sees the error, and returns whether it failed.
     * Creating the statement is not enough for MariaDB Connector/J 3.5.
     */
    static boolean failStatement(Connection handle) {
        try (Statement statement = handle.createStatement()) {
            statement.execute("SELECT 1");
            return false;
        } catch (SQLException | RuntimeException expected) {
            return true;
        }
    }

    /**
     * Closes the physical connection, even during a statement, and makes its pool discard it. The borrower must still
     * close the handle. If the handle is closed but the physical connection is open, this method does nothing and
     * returns true, because another borrower may have the session. It never throws.
     *
     * @param physical the result of {@link #unwrapPhysical} at checkout, because a closed connection no longer unwraps
     * @return false if the pool may hand out the dead connection again, which is logged once per data source class
     */
    public static boolean evict(DataSource source, Connection handle, Connection physical) {
        try {
            if (tryEvict(source, handle, physical)) {
                return true;
            }
        } catch (SQLException | RuntimeException e) {
            LOG.debug("Could not evict a connection", e);
            quietly(() -> physical.abort(Runnable::run));
        }
        Warnings.logOnce("A connection of " + source.getClass().getName() + " had to be closed, and this library"
                + " cannot tell whether that pool has dropped it. Make the pool validate connections on borrow.");
        return false;
    }

    private static boolean tryEvict(DataSource source, Connection handle, Connection physical) throws SQLException {
        // A handle is also closed if only its session has ended, and its pool may not know that yet.
        boolean wasClosed = handle.isClosed();
        if (wasClosed && (physical == handle || !physical.isClosed())) {
            return true; // the session behind a returned handle belongs to another borrower
        }
        Optional<PoolKind.Eviction> known = KnownPools.beginEviction(source, handle, physical);
        if (known.isEmpty() && wasClosed && KnownPools.find(source).isPresent()) {
            return true; // a known pool has dropped the connection already
        }
        JdbcDrivers.reportAsBroken(physical);
        // Agroal 2.8 never takes an aborted handle back, so abort the handle only if the pool is unknown.
        quietly(() -> (known.isPresent() ? physical : handle).abort(Runnable::run));
        quietly(() -> JdbcDrivers.closePermanently(physical));
        return known.isPresent() ? known.get().finish() : finishUnknown(handle, physical);
    }

    /** Finishes an eviction without a {@link PoolKind}. Success is certain only if the handle is the driver's own. */
    private static boolean finishUnknown(Connection handle, Connection physical) throws SQLException {
        if (physical == handle) {
            return handle.isClosed();
        }
        failStatement(handle);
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
