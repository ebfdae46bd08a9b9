package io.reactivelock.sql.internal.drivers;

import static io.reactivelock.sql.internal.drivers.DriverMembers.at;
import static io.reactivelock.sql.internal.drivers.DriverMembers.call;

import io.reactivelock.sql.internal.pools.JdbcConnections;
import java.sql.Connection;
import java.util.Optional;

/**
 * The settings under which a JDBC driver for MySQL or MariaDB replaces the session behind a connection. It does so with
 * several hosts, for a read or after a failure, and with {@code autoReconnect}.
 */
public final class JdbcReconnects {
    private static final Optional<Object> OFF = Optional.of(false);

    private JdbcReconnects() {}

    /**
     * Tells whether a connection from {@link JdbcConnections#ofDriver} is known to keep its session. The answer is false
     * for an unknown driver or version.
     */
    public static boolean keepsSession(Connection driver) {
        // MariaDB's client for several hosts has no socket of its own.
        return at(driver, "client.socket").isPresent() || isPlainConnectorJ(driver);
    }

    /** A pool can unwrap the proxy for several hosts, so the connection below it must deny that it has one. */
    private static boolean isPlainConnectorJ(Connection driver) {
        return at(driver, "autoReconnect.value").equals(OFF)
                && at(driver, "autoReconnectForPools.value").equals(OFF)
                && call(driver.getClass(), driver, "isProxySet").equals(OFF);
    }
}
