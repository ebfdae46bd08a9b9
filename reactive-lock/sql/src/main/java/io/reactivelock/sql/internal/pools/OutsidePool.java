package io.reactivelock.sql.internal.pools;

import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;
import java.util.Optional;
import javax.sql.DataSource;

/**
 * Opens connections as a JDBC pool does, but outside it, because all of its own may be waiting. It knows HikariCP and
 * DBCP2, also behind wrappers, and Tomcat's pool. All methods may block.
 */
public final class OutsidePool {

    private static final List<String> HIKARI = List.of("com.zaxxer.hikari.HikariDataSource");
    private static final List<String> DBCP =
            List.of("org.apache.commons.dbcp2.BasicDataSource", "org.apache.tomcat.dbcp.dbcp2.BasicDataSource");
    private static final List<String> TOMCAT = List.of("org.apache.tomcat.jdbc.pool.DataSourceProxy");

    private final Object pool;
    private final Class<?> type;

    private OutsidePool(Object pool, Class<?> type) {
        this.pool = pool;
        this.type = type;
    }

    public static Optional<OutsidePool> of(DataSource source) {
        for (List<String> names : List.of(HIKARI, DBCP, TOMCAT)) {
            for (Class<?> type : JdbcConnections.visible(names, source.getClass())) {
                Optional<Object> pool =
                        type.isInstance(source) ? Optional.of(source) : JdbcConnections.unwrap(source, List.of(type));
                if (pool.isPresent()) {
                    return Optional.of(new OutsidePool(pool.get(), type));
                }
            }
        }
        return Optional.empty();
    }

    /** Tells whether a source is the pool itself, and not a wrapper that may also lead to other pools. */
    public boolean is(DataSource source) {
        return type.isInstance(source);
    }

    public Connection connect() throws SQLException {
        if (HIKARI.contains(type.getName())) {
            return HikariPools.connect((DataSource) pool);
        }
        try {
            return DBCP.contains(type.getName()) ? connectLikeDbcp() : connectLikeTomcat();
        } catch (ReflectiveOperationException e) {
            throw e instanceof InvocationTargetException && e.getCause() instanceof SQLException ofDriver
                    ? ofDriver
                    : new SQLException("this version of " + type.getName() + " hides its driver", "0A000", e);
        }
    }

    private Connection connectLikeDbcp() throws ReflectiveOperationException {
        Method create = type.getDeclaredMethod("createConnectionFactory");
        create.setAccessible(true);
        return (Connection) create.getReturnType().getMethod("createConnection").invoke(create.invoke(pool));
    }

    private Connection connectLikeTomcat() throws ReflectiveOperationException {
        Method settings = type.getMethod("getPoolProperties");
        Method entries = type.getMethod("getPool");
        Class<?> entry = Class.forName("org.apache.tomcat.jdbc.pool.PooledConnection", true, type.getClassLoader());
        Object created = entry.getConstructor(settings.getReturnType(), entries.getReturnType())
                .newInstance(settings.invoke(pool), entries.invoke(pool));
        entry.getMethod("connect").invoke(created);
        return (Connection) entry.getMethod("getConnection").invoke(created);
    }
}
