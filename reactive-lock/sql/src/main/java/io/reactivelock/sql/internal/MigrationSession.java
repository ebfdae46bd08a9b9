package io.reactivelock.sql.internal;

import io.reactivelock.sql.internal.pools.JdbcConnections;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Proxy;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.Locale;
import javax.sql.DataSource;
import org.jspecify.annotations.Nullable;

/**
 * Marks a session as a migration's for as long as a migration tool has it, so that it may write to enforced tables. On
 * PostgreSQL, the mark is the application name, because a pooler such as PgBouncer would pass any other setting on to
 * its next client.
 */
public final class MigrationSession {
    private static final String APPLICATION_NAME = "ApplicationName";
    private static final String MARK = "fencing_guard_migration";

    private MigrationSession() {}

    private interface Unmark {
        void run() throws SQLException;
    }

    /**
     * Returns a connection whose {@code close()} removes the mark. A failure closes the given one.
     *
     * @param onClose runs before a marked connection is closed
     */
    public static Connection mark(DataSource source, Connection connection, Runnable onClose) throws SQLException {
        Unmark unmark;
        try {
            unmark = setMark(connection);
        } catch (SQLException | RuntimeException e) {
            try (connection) {
                throw e;
            }
        }
        if (unmark == null) {
            return connection;
        }
        InvocationHandler calls = (self, method, arguments) -> {
            if (method.getName().equals("equals")) {
                return self == arguments[0];
            }
            if (method.getName().equals("close") && !connection.isClosed()) {
                onClose.run();
                close(source, connection, unmark);
                return null;
            }
            try {
                return method.invoke(connection, arguments);
            } catch (InvocationTargetException e) {
                throw e.getTargetException();
            }
        };
        return (Connection) Proxy.newProxyInstance(
                connection.getClass().getClassLoader(), new Class<?>[] {Connection.class}, calls);
    }

    /** Marks a connection from {@link #mark} again, after a tool has cleared the session's variables. */
    public static void restoreMark(Connection connection) throws SQLException {
        setMark(connection);
    }

    /** Returns null for a database that has no enforced tables. */
    private static @Nullable Unmark setMark(Connection connection) throws SQLException {
        String product = connection.getMetaData().getDatabaseProductName().toLowerCase(Locale.ROOT);
        if (product.equals("postgresql")) {
            String name = connection.getClientInfo(APPLICATION_NAME);
            connection.setClientInfo(APPLICATION_NAME, MARK);
            return () -> connection.setClientInfo(APPLICATION_NAME, name);
        }
        if (ProductNames.isMySql(product)) {
            execute(connection, "SET @" + MARK + " = 1");
            return () -> execute(connection, "SET @" + MARK + " = NULL");
        }
        return null;
    }

    private static void execute(Connection connection, String sql) throws SQLException {
        try (Statement statement = connection.createStatement()) {
            statement.execute(sql);
        }
    }

    /** Ends the session if it cannot be unmarked, because a pool would hand it to the application. */
    private static void close(DataSource source, Connection connection, Unmark unmark) throws SQLException {
        try (connection) {
            Connection physical = JdbcConnections.unwrapPhysical(connection);
            try {
                if (!connection.getAutoCommit()) {
                    connection.rollback(); // as the close would, which would then restore the mark
                }
                unmark.run();
            } catch (SQLException | RuntimeException e) {
                JdbcConnections.evict(source, connection, physical);
                throw e;
            }
        }
    }
}
