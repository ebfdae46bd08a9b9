package io.reactivelock.sql.internal.pools;

import static io.reactivelock.shared.internal.reflection.ForeignMember.constructor;
import static io.reactivelock.shared.internal.reflection.ForeignMember.method;
import static io.reactivelock.sql.internal.drivers.DriverParts.named;

import io.reactivelock.shared.internal.reflection.ForeignMember;
import io.reactivelock.shared.internal.reflection.ForeignType;
import java.lang.reflect.Proxy;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * The adapter through which {@link KnownPools} uses the Tomcat JDBC pool 10.1 to 11.0. It works by reflection. An
 * eviction calls {@code PooledConnection.setDiscarded(true)}, so that the pool drops the connection on return.
 */
final class TomcatKind implements PoolKind {
    private static final String PACKAGE = "org.apache.tomcat.jdbc.pool.";

    private static final ForeignType POOL_TYPE = named(PACKAGE + "DataSourceProxy");
    private static final ForeignMember SETTINGS = method(POOL_TYPE, "getPoolProperties");
    private static final ForeignMember URL = method(POOL_TYPE, "getUrl");
    private static final ForeignMember INIT_SQL = method(POOL_TYPE, "getInitSQL");
    private static final ForeignMember GET_POOL = method(POOL_TYPE, "getPool");

    private static final ForeignType POOLED_TYPE = named(PACKAGE + "PooledConnection");
    private static final ForeignMember NEW_POOLED =
            constructor(POOLED_TYPE, PACKAGE + "PoolConfiguration", PACKAGE + "ConnectionPool");
    private static final ForeignMember CONNECT = method(POOLED_TYPE, "connect");
    private static final ForeignMember CONNECTION = method(POOLED_TYPE, "getConnection");
    private static final ForeignMember DISCARD = method(POOLED_TYPE, "setDiscarded", "boolean");

    private static final ForeignType INTERCEPTOR_TYPE = named(PACKAGE + "JdbcInterceptor");
    private static final ForeignMember NEXT = method(INTERCEPTOR_TYPE, "getNext");
    private static final ForeignType LAST_INTERCEPTOR_TYPE = named(PACKAGE + "ProxyConnection");
    private static final ForeignMember GET_POOLED = method(LAST_INTERCEPTOR_TYPE, "getConnection");

    @Override
    public List<String> packagePrefixes() {
        return List.of(PACKAGE);
    }

    @Override
    public ForeignType poolType() {
        return POOL_TYPE;
    }

    /** Connects through a new {@code PooledConnection} that is never added to the pool. */
    @Override
    public Optional<Connection> connect(Object pool) throws ReflectiveOperationException {
        Object pooled = NEW_POOLED.callFrom(pool.getClass(), SETTINGS.of(pool), GET_POOL.of(pool));
        CONNECT.of(pooled);
        return Optional.ofNullable((Connection) CONNECTION.of(pooled));
    }

    /** {@link #connect} has applied the catalog. The pool has no setting for the schema. */
    @Override
    public Optional<Connection> connectFresh(Object pool) throws SQLException, ReflectiveOperationException {
        String initSql = (String) INIT_SQL.of(pool);
        return Optional.of(PoolSetUp.apply(connect(pool).orElseThrow(), null, null, initSql));
    }

    @Override
    public Optional<String> url(Object pool) throws ReflectiveOperationException {
        return Optional.ofNullable((String) URL.of(pool));
    }

    @Override
    public Optional<Eviction> beginEviction(@Nullable Object pool, Connection handle, Connection physical)
            throws ReflectiveOperationException {
        Object pooled = findPooled(handle);
        if (pooled == null) {
            return Optional.empty();
        }
        DISCARD.call(pooled, true);
        return Optional.of(Eviction.DONE);
    }

    /**
     * Returns the {@code PooledConnection} at the end of the handle's interceptor chain, or null. For a wrapped handle
     * it tries {@code unwrap}, which only older versions of the pool support.
     */
    private static @Nullable Object findPooled(Connection handle) throws ReflectiveOperationException {
        Object interceptor = Proxy.isProxyClass(handle.getClass()) ? Proxy.getInvocationHandler(handle) : handle;
        if (!INTERCEPTOR_TYPE.isInstance(interceptor)) {
            return JdbcConnections.unwrap(handle, POOLED_TYPE).orElse(null);
        }
        while (interceptor != null && !LAST_INTERCEPTOR_TYPE.isInstance(interceptor)) {
            interceptor = NEXT.of(interceptor);
        }
        return GET_POOLED.of(interceptor);
    }
}
