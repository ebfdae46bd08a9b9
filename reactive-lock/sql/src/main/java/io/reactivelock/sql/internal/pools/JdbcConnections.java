package io.reactivelock.sql.internal.pools;

import io.reactivelock.sql.internal.drivers.JdbcDrivers;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.sql.Wrapper;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import javax.sql.DataSource;
import reactor.util.Logger;
import reactor.util.Loggers;

/**
 * Access to the driver below a JDBC pool, and the one way to remove a connection from its pool. All methods block.
 *
 * <p>JDBC's {@code abort} does not suffice: most pools pass it on and lend the dead connection again, and a driver with
 * failover replaces the aborted session. A connection therefore ends for good, and then its pool is told. (G10)
 *
 * <table>
 * <caption>How a pool learns of the end</caption>
 * <tr><td>HikariCP<td>A statement fails with the SQLSTATE of a closed connection. Unlike {@code evictConnection}, this
 *     also works behind a wrapper or a router.
 * <tr><td>Tomcat<td>Its entry is marked as discarded.
 * <tr><td>DBCP2<td>It asks the driver at the return.
 * <tr><td>MariaDB's driver<td>It gets the event of a broken connection.
 * <tr><td>any other<td>It sees the abort, the failed statement and the closed driver, and a warning names it.
 * </table>
 */
public final class JdbcConnections {
    private static final Logger LOG = Loggers.getLogger(JdbcConnections.class);

    private static final List<String> DRIVERS = List.of(
            "org.postgresql.core.BaseConnection", "org.mariadb.jdbc.Connection", "com.mysql.cj.jdbc.JdbcConnection");

    private static final List<String> HIKARI = List.of("com.zaxxer.hikari.HikariDataSource");
    private static final List<String> TOMCAT = List.of("org.apache.tomcat.jdbc.pool.PooledConnection");
    private static final List<String> DBCP =
            List.of("org.apache.commons.dbcp2.PoolableConnection", "org.apache.tomcat.dbcp.dbcp2.PoolableConnection");

    /** A search for a missing class is slow, and the driver is looked up for each transaction. */
    private static final ClassValue<List<Class<?>>> VISIBLE_DRIVERS = new ClassValue<>() {
        @Override
        protected List<Class<?>> computeValue(Class<?> handle) {
            return visible(DRIVERS, handle);
        }
    };

    private static final Set<String> WARNED = ConcurrentHashMap.newKeySet();

    private JdbcConnections() {}

    /**
     * Returns the driver's connection, which stays the same for each borrower. Some pools answer a request for a plain
     * {@code Connection} with their own handle, so the types of the known drivers come first.
     */
    public static Connection ofDriver(Connection handle) throws SQLException {
        Optional<Object> known = unwrap(handle, VISIBLE_DRIVERS.get(handle.getClass()));
        return known.isPresent() ? (Connection) known.get() : handle.unwrap(Connection.class);
    }

    /**
     * Ends a connection for good, even during a statement, so that its pool never lends it again. The borrower must still
     * close the handle. This method never fails.
     *
     * @param pool the origin of the connection
     */
    public static void evict(DataSource pool, Connection handle) {
        try {
            if (handle.isClosed()) {
                return; // the session behind a returned handle belongs to another borrower
            }
            Connection driver = ofDriver(handle);
            Optional<Object> ofTomcat = unwrap(handle, visible(TOMCAT, handle.getClass()));
            boolean isDbcp = unwrap(handle, visible(DBCP, handle.getClass())).isPresent();
            JdbcDrivers.reportAsBroken(driver);
            quietly(() -> handle.abort(Runnable::run));
            quietly(() -> JdbcDrivers.closeForGood(driver));
            if (ofTomcat.isPresent()) {
                Object entry = ofTomcat.get();
                entry.getClass().getMethod("setDiscarded", boolean.class).invoke(entry, true);
                return;
            }
            boolean asksDriver = isDbcp || driver == handle;
            if (!asksDriver) {
                quietly(() -> failStatement(handle));
            }
            if (!handle.isClosed() || !(asksDriver || isHikari(pool, handle))) {
                warnOnce(pool);
            }
        } catch (SQLException | ReflectiveOperationException | RuntimeException e) {
            LOG.debug("Could not evict a connection", e);
            quietly(() -> handle.abort(Runnable::run));
            warnOnce(pool);
        }
    }

    /** MariaDB's driver still creates statements on a closed connection, so this one has to run. */
    private static void failStatement(Connection handle) throws SQLException {
        try (Statement statement = handle.createStatement()) {
            statement.execute("SELECT 1");
        }
    }

    private static boolean isHikari(DataSource pool, Connection handle) {
        return handle.getClass().getName().startsWith("com.zaxxer.hikari.")
                || unwrap(pool, visible(HIKARI, pool.getClass())).isPresent();
    }

    private static void warnOnce(DataSource pool) {
        if (WARNED.add(pool.getClass().getName())) {
            LOG.warn(
                    "A connection of {} had to be closed, and this library cannot tell whether that pool has dropped it."
                            + " Let the pool validate each connection before it lends it.",
                    pool.getClass().getName());
        }
    }

    /** Does not ask {@code isWrapperFor}, with which older versions of Tomcat's pool deny their own entry. */
    static Optional<Object> unwrap(Wrapper wrapper, List<Class<?>> types) {
        for (Class<?> type : types) {
            try {
                return Optional.of(wrapper.unwrap(type));
            } catch (SQLException | RuntimeException absent) {
                LOG.trace("A wrapper has no {}", type.getName());
            }
        }
        return Optional.empty();
    }

    /** An application server has its pools and drivers in a class loader above that of this library, or beside it. */
    static List<Class<?>> visible(List<String> names, Class<?> neighbour) {
        return names.stream()
                .flatMap(name -> load(name, neighbour).or(() -> load(name, JdbcConnections.class)).stream())
                .toList();
    }

    private static Optional<Class<?>> load(String name, Class<?> neighbour) {
        try {
            return Optional.of(Class.forName(name, false, neighbour.getClassLoader()));
        } catch (ClassNotFoundException | LinkageError absent) {
            return Optional.empty();
        }
    }

    private static void quietly(Step step) {
        try {
            step.run();
        } catch (SQLException | RuntimeException e) {
            LOG.debug("A connection reports an error during its eviction", e);
        }
    }

    private interface Step {
        void run() throws SQLException;
    }
}
