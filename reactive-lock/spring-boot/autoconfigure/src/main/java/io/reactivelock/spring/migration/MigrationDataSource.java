package io.reactivelock.spring.migration;

import io.reactivelock.spring.internal.databases.GuardSchema;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Proxy;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.Locale;
import java.util.Set;
import javax.sql.DataSource;
import org.jspecify.annotations.Nullable;
import org.springframework.aop.support.AopUtils;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.jdbc.datasource.DelegatingDataSource;

/**
 * Marks each session as a migration's for as long as a migration tool has it. On PostgreSQL, the mark is the application
 * name, because a pooler such as PgBouncer would pass any other setting on to its next client.
 */
final class MigrationDataSource extends DelegatingDataSource {
    private static final String APPLICATION_NAME = "ApplicationName";
    private static final String MARK = "fencing_guard_migration";

    private final ConfigurableListableBeanFactory beans;

    MigrationDataSource(DataSource target, ConfigurableListableBeanFactory beans) {
        super(target);
        this.beans = beans;
    }

    private interface Unmark {
        void run() throws SQLException;
    }

    /** Returns false if the database is known to be a product that has no enforced tables. Borrows a connection. */
    static boolean mayBeNeededFor(DataSource source) {
        try (Connection connection = source.getConnection()) {
            return Set.of("postgresql", "mysql", "mariadb").contains(productOf(connection));
        } catch (SQLException | RuntimeException unreachable) { // a router may have no default target
            return true;
        }
    }

    private static String productOf(Connection connection) throws SQLException {
        return connection.getMetaData().getDatabaseProductName().toLowerCase(Locale.ROOT);
    }

    @Override
    public Connection getConnection() throws SQLException {
        return marked(super.getConnection());
    }

    @Override
    public Connection getConnection(String username, String password) throws SQLException {
        return marked(super.getConnection(username, password));
    }

    private Connection marked(Connection connection) throws SQLException {
        Unmark unmark;
        try {
            unmark = mark(connection);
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
                close(connection, unmark);
                return null;
            }
            return AopUtils.invokeJoinpointUsingReflection(connection, method, arguments);
        };
        return (Connection)
                Proxy.newProxyInstance(getClass().getClassLoader(), new Class<?>[] {Connection.class}, calls);
    }

    /** Marks a connection of this data source again. */
    static void restoreMark(Connection connection) throws SQLException {
        mark(connection);
    }

    /** Returns null for a database that has no enforced tables. */
    private static @Nullable Unmark mark(Connection connection) throws SQLException {
        String product = productOf(connection);
        if (product.equals("postgresql")) {
            String name = connection.getClientInfo(APPLICATION_NAME);
            connection.setClientInfo(APPLICATION_NAME, MARK);
            return () -> connection.setClientInfo(APPLICATION_NAME, name);
        }
        if (product.equals("mysql") || product.equals("mariadb")) {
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
    private void close(Connection connection, Unmark unmark) throws SQLException {
        GuardSchema.in(beans).forEach(GuardSchema::invalidate); // the tool may have cleaned the database
        try (connection) {
            try {
                if (!connection.getAutoCommit()) {
                    connection.rollback(); // as the close would, which would then restore the mark
                }
                unmark.run();
            } catch (SQLException | RuntimeException e) {
                connection.abort(Runnable::run);
                throw e;
            }
        }
    }
}
