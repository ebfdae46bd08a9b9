package io.reactivelock.sql.internal.pools;

import static io.reactivelock.shared.internal.reflection.ForeignMember.field;
import static io.reactivelock.shared.internal.reflection.ForeignMember.method;
import static io.reactivelock.sql.internal.drivers.DriverParts.named;

import io.reactivelock.shared.internal.reflection.ForeignMember;
import io.reactivelock.shared.internal.reflection.ForeignType;
import io.reactivelock.sql.internal.drivers.JdbcDrivers;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import javax.sql.XAConnection;
import org.jspecify.annotations.Nullable;

/**
 * The adapter through which {@link KnownPools} uses Agroal 2.8 to 3.3, the pool of Quarkus. It works by reflection.
 *
 * <p>By default, Agroal does not notice a closed connection, and its public {@code flush} would replace healthy ones
 * too. An eviction therefore sets the connection's {@code ConnectionHandler} to the state {@code FLUSH}, so that Agroal
 * discards it on return.
 */
final class AgroalKind implements PoolKind {
    private static final ForeignType DATA_SOURCE_TYPE = named("io.agroal.pool.DataSource");
    private static final ForeignMember POOL = field(DATA_SOURCE_TYPE, "connectionPool");
    private static final ForeignType POOL_TYPE = named("io.agroal.pool.ConnectionPool", "io.agroal.pool.Poolless");
    private static final ForeignMember ALL_HANDLERS = field(POOL_TYPE, "allConnections");
    private static final ForeignMember INTERCEPTORS = field(POOL_TYPE, "interceptors");
    private static final ForeignMember FACTORY = field(POOL_TYPE, "connectionFactory");

    private static final ForeignType FACTORY_TYPE = named("io.agroal.pool.ConnectionFactory");
    private static final ForeignMember XA_SOURCE = field(FACTORY_TYPE, "xaDataSource");
    private static final ForeignMember CONNECT = method(FACTORY_TYPE, "createConnection");
    private static final ForeignMember SETTINGS = field(FACTORY_TYPE, "configuration");
    private static final ForeignType SETTINGS_TYPE =
            named("io.agroal.api.configuration.AgroalConnectionFactoryConfiguration");
    private static final ForeignMember URL = method(SETTINGS_TYPE, "jdbcUrl");

    @Override
    public List<String> packagePrefixes() {
        return List.of("io.agroal.");
    }

    @Override
    public ForeignType poolType() {
        return DATA_SOURCE_TYPE;
    }

    /**
     * Connects through the pool's factory. Returns empty for XA, where {@code close()} would leave the session open.
     */
    @Override
    public Optional<Connection> connect(Object pool) throws SQLException, ReflectiveOperationException {
        Object factory = FACTORY.of(POOL.of(pool));
        XAConnection adapter = XA_SOURCE.of(factory) == null ? (XAConnection) CONNECT.of(factory) : null;
        return adapter == null ? Optional.empty() : Optional.of(adapter.getConnection());
    }

    /** The factory has run the initial SQL, but leaves auto-commit as the pool is configured. */
    @Override
    public Optional<Connection> connectFresh(Object pool) throws SQLException, ReflectiveOperationException {
        Optional<Connection> fresh = interceptors(pool).anyMatch(AgroalConnections.HomeSelector.class::isInstance)
                ? Optional.empty()
                : connect(pool);
        if (fresh.isPresent()) {
            fresh.get().setAutoCommit(true);
        }
        return fresh;
    }

    @Override
    public boolean preparesCheckouts(Object pool) throws ReflectiveOperationException {
        return !interceptors(pool).allMatch(AgroalConnections.Fence.class::isInstance);
    }

    private static Stream<?> interceptors(Object pool) throws ReflectiveOperationException {
        return INTERCEPTORS.of(POOL.of(pool)) instanceof List<?> all ? all.stream() : Stream.empty();
    }

    @Override
    public Optional<String> url(Object pool) throws ReflectiveOperationException {
        return Optional.ofNullable((String) URL.of(SETTINGS.of(FACTORY.of(POOL.of(pool)))));
    }

    /** Reports success whenever the handler is found, even if it was idle and so has not been marked. */
    @Override
    public Optional<Eviction> beginEviction(@Nullable Object pool, Connection handle, Connection physical)
            throws SQLException, ReflectiveOperationException {
        Object visible = AgroalConnections.visibleHandler(handle);
        Object handler = visible != null ? visible : findHandler(pool, physical);
        if (handler == null) {
            return Optional.empty();
        }
        AgroalConnections.flush(handler);
        return Optional.of(Eviction.DONE);
    }

    /**
     * Searches the pool for a connection's handler, and returns null if the pool is null or has none. The search is
     * needed when another proxy hides Agroal's {@code ConnectionWrapper}, which {@code unwrap} cannot return.
     */
    private static @Nullable Object findHandler(@Nullable Object pool, Connection physical)
            throws SQLException, ReflectiveOperationException {
        Iterable<?> handlers = (Iterable<?>) ALL_HANDLERS.of(POOL.of(pool));
        if (handlers == null) {
            return null;
        }
        for (Object handler : handlers) {
            Connection raw = AgroalConnections.originalOf(handler);
            if (raw == physical || wraps(raw, physical)) {
                return handler;
            }
        }
        return null;
    }

    /** Returns whether {@code raw} wraps the physical connection, as it does with XA and tracing drivers. */
    private static boolean wraps(Connection raw, Connection physical) {
        return !raw.getClass().isInstance(physical)
                && JdbcConnections.unwrap(raw, JdbcDrivers.connectionTypes(raw)).orElse(null) == physical;
    }
}
