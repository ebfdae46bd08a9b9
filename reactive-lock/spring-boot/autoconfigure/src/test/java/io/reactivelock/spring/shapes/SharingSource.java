package io.reactivelock.spring.shapes;

import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Proxy;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.Set;
import java.util.concurrent.atomic.AtomicBoolean;
import javax.sql.DataSource;
import org.jspecify.annotations.Nullable;
import org.springframework.jdbc.datasource.AbstractDataSource;

/**
 * A wrapper of another library that owns the transaction: it lends one connection again and again, and commits below
 * it.
 */
class SharingSource extends AbstractDataSource {
    private static final Set<String> IGNORED = Set.of("close", "commit", "rollback", "setAutoCommit");
    private static final ThreadLocal<@Nullable Connection> SHARED = new ThreadLocal<>();

    private final DataSource pool;
    private final boolean handlesClose;

    /**
     * @param handlesClose whether a handle reports its own close, although the connection stays open
     */
    SharingSource(DataSource pool, boolean handlesClose) {
        this.pool = pool;
        this.handlesClose = handlesClose;
    }

    public void inTransaction(Runnable work) {
        try (Connection connection = pool.getConnection()) {
            connection.setAutoCommit(false);
            SHARED.set(connection);
            work.run();
            connection.commit();
        } catch (SQLException e) {
            throw new IllegalStateException(e);
        } finally {
            SHARED.remove();
        }
    }

    @Override
    public Connection getConnection() throws SQLException {
        Connection open = SHARED.get();
        return open == null ? pool.getConnection() : handle(open);
    }

    private Connection handle(Connection open) {
        AtomicBoolean isClosed = new AtomicBoolean();
        return (Connection) Proxy.newProxyInstance(
                getClass().getClassLoader(), new Class<?>[] {Connection.class}, (self, method, arguments) -> {
                    if (method.getName().equals("close")) {
                        isClosed.set(handlesClose);
                    }
                    if (method.getName().equals("isClosed") && isClosed.get()) {
                        return true;
                    }
                    try {
                        return IGNORED.contains(method.getName()) ? null : method.invoke(open, arguments);
                    } catch (InvocationTargetException e) {
                        throw e.getCause();
                    }
                });
    }

    @Override
    public Connection getConnection(String user, String password) throws SQLException {
        return getConnection();
    }
}
