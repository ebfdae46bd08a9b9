package io.reactivelock.sql.internal.drivers;

import static io.reactivelock.sql.internal.drivers.DriverMembers.call;

import java.lang.reflect.InvocationHandler;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.Optional;

/** The steps without which a JDBC driver for MySQL or MariaDB would keep an aborted connection alive. */
public final class JdbcDrivers {
    private JdbcDrivers() {}

    /**
     * Tells the pool inside MariaDB's driver that a connection is broken, because an abort would only return it there.
     * The driver notifies that pool whenever it creates the exception for a lost connection.
     */
    public static void reportAsBroken(Connection driver) throws ReflectiveOperationException {
        Optional<Object> errors = call(driver.getClass(), driver, "getClient")
                .flatMap(client -> call(client.getClass(), client, "getExceptionFactory"));
        if (errors.isPresent()) {
            Object factory = errors.get();
            factory.getClass()
                    .getMethod("create", String.class, String.class)
                    .invoke(factory, "the connection is given up", "08000");
        }
    }

    /** Connector/J with failover reconnects unless the close passes its own proxy, which a wrapper can unwrap too. */
    public static void closeForGood(Connection driver) throws SQLException {
        if (call(driver.getClass(), driver, "getThisAsProxy").orElse(null) instanceof InvocationHandler failover) {
            try {
                failover.invoke(driver, Connection.class.getMethod("close"), null);
            } catch (Throwable e) {
                throw new SQLException("the driver's proxy did not close", e);
            }
        } else {
            driver.close();
        }
    }
}
