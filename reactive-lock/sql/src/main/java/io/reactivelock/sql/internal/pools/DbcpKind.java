package io.reactivelock.sql.internal.pools;

import static io.reactivelock.shared.internal.reflection.ForeignMember.method;
import static io.reactivelock.sql.internal.drivers.DriverParts.named;

import io.reactivelock.shared.internal.reflection.ForeignMember;
import io.reactivelock.shared.internal.reflection.ForeignType;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * The adapter through which {@link KnownPools} uses Commons DBCP 2.13 to 2.14, and its repackaged copy in Tomcat. It
 * opens unpooled connections by reflection, with the pool's own connection factory.
 */
final class DbcpKind implements PoolKind {
    private static final String COMMONS = "org.apache.commons.dbcp2.";
    private static final String TOMCAT = "org.apache.tomcat.dbcp.dbcp2.";

    private static final ForeignType POOL_TYPE = named(COMMONS + "BasicDataSource", TOMCAT + "BasicDataSource");
    private static final ForeignType POOLED_TYPE = named(COMMONS + "PoolableConnection", TOMCAT + "PoolableConnection");
    private static final ForeignMember FACTORY = method(POOL_TYPE, "createConnectionFactory");
    private static final ForeignMember URL = method(POOL_TYPE, "getUrl");
    private static final ForeignMember CATALOG = method(POOL_TYPE, "getDefaultCatalog");
    private static final ForeignMember SCHEMA = method(POOL_TYPE, "getDefaultSchema");
    private static final ForeignMember INIT_SQL = method(POOL_TYPE, "getConnectionInitSqlsAsArray");
    private static final ForeignMember CONNECT =
            method(named(COMMONS + "ConnectionFactory", TOMCAT + "ConnectionFactory"), "createConnection");

    @Override
    public List<String> packagePrefixes() {
        return List.of(COMMONS, TOMCAT);
    }

    @Override
    public ForeignType poolType() {
        return POOL_TYPE;
    }

    @Override
    public Optional<Connection> connect(Object pool) throws ReflectiveOperationException {
        return Optional.ofNullable((Connection) CONNECT.of(FACTORY.of(pool)));
    }

    @Override
    public Optional<Connection> connectFresh(Object pool) throws SQLException, ReflectiveOperationException {
        String catalog = (String) CATALOG.of(pool);
        String schema = (String) SCHEMA.of(pool);
        String[] initSql = (String[]) Objects.requireNonNull(INIT_SQL.of(pool));
        return Optional.of(PoolSetUp.apply(connect(pool).orElseThrow(), catalog, schema, initSql));
    }

    @Override
    public Optional<String> url(Object pool) throws ReflectiveOperationException {
        return Optional.ofNullable((String) URL.of(pool));
    }

    /**
     * Recognises DBCP's handle, and changes nothing. DBCP checks {@code isClosed()} on each return, so the eviction
     * succeeds if the handle reports that it is closed after the caller has closed the physical connection.
     */
    @Override
    public Optional<Eviction> beginEviction(@Nullable Object pool, Connection handle, Connection physical) {
        return JdbcConnections.unwrap(handle, POOLED_TYPE).map(pooled -> handle::isClosed);
    }
}
