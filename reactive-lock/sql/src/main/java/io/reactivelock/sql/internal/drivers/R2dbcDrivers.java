package io.reactivelock.sql.internal.drivers;

import io.r2dbc.spi.Connection;
import io.r2dbc.spi.Wrapped;
import java.util.List;
import java.util.Optional;

/**
 * The questions that concern all R2DBC drivers. Each driver has one {@link R2dbcDriver}, and this class warns once of
 * each part that is hidden.
 */
public final class R2dbcDrivers {
    private static final List<R2dbcDriver> ALL = List.of(
            R2dbcPostgresInternals.DRIVER,
            R2dbcMariaDbInternals.DRIVER,
            R2dbcMySqlInternals.DRIVER,
            R2dbcSqlServerInternals.DRIVER);

    private R2dbcDrivers() {}

    /** Tells whether a connection or a factory is that of a known driver for PostgreSQL, MariaDB or MySQL. */
    public static boolean isDriverObject(Object part) {
        return R2dbcPostgresInternals.DRIVER.owns(part) || isMariaDbObject(part) || R2dbcMySqlInternals.DRIVER.owns(part);
    }

    /** Tells whether a connection, a factory or their metadata belong to r2dbc-mariadb. */
    public static boolean isMariaDbObject(Object part) {
        return R2dbcMariaDbInternals.DRIVER.owns(part);
    }

    /** Tells whether a connection has anything but r2dbc-pool around such a driver. */
    public static boolean hasWrapper(Object connection) {
        if (connection.getClass().getName().startsWith("io.r2dbc.pool.") && connection instanceof Wrapped<?> pooled) {
            return hasWrapper(pooled.unwrap());
        }
        return !isDriverObject(connection);
    }

    /** Tells whether a connection is known to keep its session, which r2dbc-mariadb replaces with several hosts. */
    public static boolean keepsSession(Connection connection) {
        Connection bare = PooledConnections.unwrap(connection);
        return DriverParts.RECONNECTS
                .reach(bare, () -> of(bare).keepsSession(bare))
                .orElse(false);
    }

    static Optional<DriverSocket> wire(Connection bare) {
        return DriverParts.SOCKET.reach(bare, () -> NettySocket.ofReactor(of(bare).transport(bare)));
    }

    private static R2dbcDriver of(Connection bare) throws ClassNotFoundException {
        for (R2dbcDriver driver : ALL) {
            if (driver.owns(bare)) {
                return driver;
            }
        }
        throw new ClassNotFoundException(
                "no known driver is behind " + bare.getClass().getName());
    }
}
