package io.reactivelock.sql.internal.drivers;

import java.lang.reflect.InvocationHandler;
import java.sql.Connection;
import java.sql.DatabaseMetaData;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Operations that JDBC lacks, for pgjdbc and for the MariaDB and MySQL Connector/J. The JDBC guard and lock backend
 * call them from any thread.
 *
 * <p>A {@code connection} parameter is the driver's connection, without any pool proxy. Each method finds its
 * {@link JdbcDriver}. If the driver is unknown or lacks a member, the method falls back to a default, usually with a
 * one-time warning.
 */
public final class JdbcDrivers {
    private static final List<JdbcDriver> ALL =
            List.of(new PgJdbcInternals(), new MariaDbJdbcInternals(), new ConnectorJInternals());

    /** Caches the loadable driver types for each proxy class, because each transaction looks up its driver. */
    private static final ClassValue<List<Class<?>>> CONNECTION_TYPES = new ClassValue<>() {
        @Override
        protected List<Class<?>> computeValue(Class<?> handle) {
            return ALL.stream()
                    .flatMap(driver -> driver.connectionType().visibleFrom(handle).stream())
                    .toList();
        }
    };

    private JdbcDrivers() {}

    /**
     * Returns the connection types of the installed, supported drivers, as candidates for {@code unwrap} on a pool's
     * proxy.
     */
    public static List<Class<?>> connectionTypes(Connection handle) {
        return CONNECTION_TYPES.get(handle.getClass());
    }

    /**
     * Returns the session id from the server's handshake, or -1 if it is unknown. It does not wait for a running
     * statement.
     */
    public static long handshakeSessionId(Connection connection) {
        return DriverParts.SESSION_ID
                .reach(connection, () -> of(connection).handshakeSessionId(connection))
                .map(Number::longValue)
                .orElse(-1L);
    }

    /**
     * Returns whether the connection is known to stay on one server session. A driver can switch sessions silently with
     * {@code autoReconnect} or a multi-host URL, after a failure or for a read-only transaction.
     */
    public static boolean keepsSession(Connection connection) {
        return DriverParts.RECONNECTS
                .reach(connection, () -> of(connection).keepsSession(connection))
                .orElse(false);
    }

    /**
     * Returns whether MariaDB's {@code transactionReplay} is on, which reruns a transaction after a lost connection. If
     * the driver's options are hidden, only the URL decides.
     */
    public static boolean replaysTransactions(Connection connection) throws SQLException {
        DatabaseMetaData metadata = connection.getMetaData();
        // A wrapper that hides the driver still passes on its URL and its name.
        if (lowerCase(metadata.getURL()).contains("transactionreplay=true")) {
            return true;
        }
        return lowerCase(metadata.getDriverName()).contains("mariadb")
                && DriverParts.TRANSACTION_REPLAY
                        .reach(connection, () -> MariaDbJdbcInternals.replaysTransactions(connection))
                        .orElse(false);
    }

    /**
     * Returns whether a session of PostgreSQL has an open transaction that has not failed. It sends nothing, and
     * returns false if the connection is not pgjdbc's own or its state is hidden.
     */
    public static boolean isInPostgresTransaction(Connection connection) {
        return DriverParts.TRANSACTION_STATE
                .reach(connection, () -> PgJdbcInternals.isInTransaction(connection))
                .orElse(false);
    }

    /**
     * Returns whether a transaction is open, or false if the driver hides that. It normally sends nothing. MariaDB
     * Connector/J 3.5 assumes a transaction after every error, so its report of one is confirmed with a round trip.
     *
     * @param handle the pool's proxy of the connection, which lets the pool see a failure of that round trip
     */
    public static boolean hasOpenTransaction(Connection handle, Connection connection) throws SQLException {
        boolean isReported = reportsTransaction(connection);
        if (!isReported || !MariaDbJdbcInternals.isDriverOf(connection)) {
            return isReported;
        }
        try (Statement refresh = handle.createStatement()) {
            refresh.execute("DO 0");
        }
        return reportsTransaction(connection);
    }

    private static boolean reportsTransaction(Connection connection) {
        return DriverParts.TRANSACTION_STATE
                .reach(connection, () -> of(connection).reportsTransaction(connection))
                .orElse(false);
    }

    private static String lowerCase(@Nullable String value) {
        return String.valueOf(value).toLowerCase(Locale.ROOT);
    }

    /**
     * Notifies MariaDB's built-in pool, if it is in use, that a connection is broken. Call it before
     * {@code Connection.abort}.
     */
    public static void reportAsBroken(Connection connection) {
        DriverParts.FINAL_CLOSE.reach(connection, () -> {
            of(connection).reportAsBroken(connection);
            return true;
        });
    }

    /**
     * Closes a connection permanently. With a multi-host URL, MySQL Connector/J 9.7 reconnects unless {@code close()}
     * goes through its failover proxy, which a pool may have unwrapped.
     */
    public static void closePermanently(Connection connection) throws SQLException {
        Optional<InvocationHandler> failoverProxy =
                DriverParts.FINAL_CLOSE.reach(connection, () -> of(connection).failoverProxy(connection));
        if (failoverProxy.isEmpty()) {
            connection.close();
            return;
        }
        try {
            failoverProxy.get().invoke(connection, Connection.class.getMethod("close"), null);
        } catch (Throwable e) {
            throw new SQLException("the driver's proxy did not close", e);
        }
    }

    /** Returns the connection's driver. For an unknown one it throws, so that {@code HiddenPart.reach} warns. */
    static JdbcDriver of(Connection connection) throws ClassNotFoundException {
        for (JdbcDriver driver : ALL) {
            if (driver.connectionType().isInstance(connection)) {
                return driver;
            }
        }
        throw new ClassNotFoundException(
                "no known driver is behind " + connection.getClass().getName());
    }
}
