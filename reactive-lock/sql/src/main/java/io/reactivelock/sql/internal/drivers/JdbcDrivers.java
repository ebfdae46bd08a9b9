package io.reactivelock.sql.internal.drivers;

import java.lang.reflect.InvocationHandler;
import java.net.Socket;
import java.sql.Connection;
import java.sql.DatabaseMetaData;
import java.sql.SQLException;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * The parts of JDBC drivers that JDBC has no method for. Each driver has one {@link JdbcDriver}, and this class warns
 * once of each part that is hidden. A parameter named {@code own} is the driver's own connection, below all pools.
 */
public final class JdbcDrivers {
    private static final List<JdbcDriver> ALL =
            List.of(new PgJdbcInternals(), new MariaDbJdbcInternals(), new ConnectorJInternals());

    /** A cache, because the driver is looked up for each transaction. */
    private static final ClassValue<List<Class<?>>> VISIBLE = new ClassValue<>() {
        @Override
        protected List<Class<?>> computeValue(Class<?> handle) {
            return ALL.stream()
                    .flatMap(driver -> driver.connections().visibleFrom(handle).stream())
                    .toList();
        }
    };

    private JdbcDrivers() {}

    /** Returns the types of the known drivers' connections that may be below a handle. */
    public static List<Class<?>> typesBelow(Connection handle) {
        return VISIBLE.get(handle.getClass());
    }

    static Optional<Socket> socket(Connection own) {
        return DriverParts.SOCKET.reach(own, () -> of(own).socket(own));
    }

    /** Returns the session id in the server's greeting, or -1. It does not wait for a running statement. */
    public static long handshakeSessionId(Connection own) {
        return DriverParts.SESSION_ID
                .reach(own, () -> of(own).handshakeSessionId(own))
                .map(Number::longValue)
                .orElse(-1L);
    }

    /**
     * Tells whether a connection is known to keep its session. A driver replaces it with several hosts, for a read or
     * after a failure, and with {@code autoReconnect}.
     */
    public static boolean keepsSession(Connection own) {
        return DriverParts.RECONNECTS
                .reach(own, () -> of(own).keepsSession(own))
                .orElse(false);
    }

    /** Tells whether MariaDB's driver runs an open transaction again after a lost connection. */
    public static boolean replaysTransactions(Connection own) throws SQLException {
        DatabaseMetaData about = own.getMetaData();
        // A wrapper that hides the driver still passes on its URL and its name.
        if (lowerCase(about.getURL()).contains("transactionreplay=true")) {
            return true;
        }
        return lowerCase(about.getDriverName()).contains("mariadb")
                && DriverParts.TRANSACTION_REPLAY
                        .reach(own, () -> MariaDbJdbcInternals.replaysTransactions(own))
                        .orElse(false);
    }

    /** Tells whether a session of PostgreSQL has an open transaction that has not failed. It sends nothing. */
    public static boolean isInPostgresTransaction(Connection own) {
        return DriverParts.TRANSACTION_STATE
                .reach(own, () -> PgJdbcInternals.isInTransaction(own))
                .orElse(false);
    }

    private static String lowerCase(@Nullable String text) {
        return String.valueOf(text).toLowerCase(Locale.ROOT);
    }

    /** Tells a driver with a pool of its own that a connection is broken. Call it ahead of the abort. */
    public static void reportAsBroken(Connection own) {
        DriverParts.FINAL_CLOSE.reach(own, () -> {
            of(own).reportAsBroken(own);
            return true;
        });
    }

    /** Closes a connection so that a driver with failover does not replace its session. */
    public static void closeForGood(Connection own) throws SQLException {
        Optional<InvocationHandler> failover = DriverParts.FINAL_CLOSE.reach(own, () -> of(own).failover(own));
        if (failover.isEmpty()) {
            own.close();
            return;
        }
        try {
            failover.get().invoke(own, Connection.class.getMethod("close"), null);
        } catch (Throwable e) {
            throw new SQLException("the driver's proxy did not close", e);
        }
    }

    private static JdbcDriver of(Connection own) throws ClassNotFoundException {
        for (JdbcDriver driver : ALL) {
            if (driver.connections().isInstance(own)) {
                return driver;
            }
        }
        throw new ClassNotFoundException(
                "no known driver is behind " + own.getClass().getName());
    }
}
