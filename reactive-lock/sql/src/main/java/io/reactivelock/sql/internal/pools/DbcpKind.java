package io.reactivelock.sql.internal.pools;

import static io.reactivelock.shared.internal.ForeignMember.method;
import static io.reactivelock.sql.internal.drivers.DriverParts.named;

import io.reactivelock.shared.internal.ForeignMember;
import io.reactivelock.shared.internal.ForeignType;
import java.sql.Connection;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** DBCP2, and its copy in Tomcat, ask the driver at each return whether the connection is closed. */
final class DbcpKind implements PoolKind {
    private static final String OF_COMMONS = "org.apache.commons.dbcp2.";
    private static final String OF_TOMCAT = "org.apache.tomcat.dbcp.dbcp2.";

    private static final ForeignType POOLS = named(OF_COMMONS + "BasicDataSource", OF_TOMCAT + "BasicDataSource");
    private static final ForeignType ENTRIES =
            named(OF_COMMONS + "PoolableConnection", OF_TOMCAT + "PoolableConnection");
    private static final ForeignMember FACTORY = method(POOLS, "createConnectionFactory");
    private static final ForeignMember CONNECT =
            method(named(OF_COMMONS + "ConnectionFactory", OF_TOMCAT + "ConnectionFactory"), "createConnection");

    @Override
    public List<String> packages() {
        return List.of(OF_COMMONS, OF_TOMCAT);
    }

    @Override
    public ForeignType pools() {
        return POOLS;
    }

    @Override
    public Optional<Connection> connect(Object pool) throws ReflectiveOperationException {
        return Optional.ofNullable((Connection) CONNECT.of(FACTORY.of(pool)));
    }

    @Override
    public Optional<Eviction> evict(@Nullable Object pool, Connection handle, Connection own) {
        return Handles.unwrap(handle, ENTRIES).map(entry -> handle::isClosed);
    }
}
