package io.reactivelock.jdbc;

import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Proxy;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import javax.sql.DataSource;

/** A pool that neither resets, nor validates, nor evicts. The next borrower gets exactly what the last one has left. */
final class StubbornPool implements AutoCloseable {
    private final List<Connection> sessions;
    private final Queue<Connection> idle;

    StubbornPool(List<Connection> sessions) {
        this.sessions = sessions;
        this.idle = new ConcurrentLinkedQueue<>(sessions);
    }

    DataSource dataSource() {
        return (DataSource) Proxy.newProxyInstance(
                getClass().getClassLoader(),
                new Class<?>[] {DataSource.class},
                (proxy, method, arguments) -> switch (method.getName()) {
                    case "getConnection" -> handle(idle.remove());
                    case "isWrapperFor" -> false;
                    default -> throw new SQLException("the pool has no method " + method.getName());
                });
    }

    private Connection handle(Connection session) {
        return (Connection) Proxy.newProxyInstance(
                getClass().getClassLoader(), new Class<?>[] {Connection.class}, (proxy, method, arguments) -> {
                    try {
                        return method.getName().equals("close") ? idle.add(session) : method.invoke(session, arguments);
                    } catch (InvocationTargetException e) {
                        throw e.getCause();
                    }
                });
    }

    int lent() {
        return sessions.size() - idle.size();
    }

    boolean hasAllBack() {
        return idle.size() == sessions.size();
    }

    @Override
    public void close() throws SQLException {
        for (Connection session : sessions) {
            session.close();
        }
    }
}
