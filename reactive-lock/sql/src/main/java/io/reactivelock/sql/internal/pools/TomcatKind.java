package io.reactivelock.sql.internal.pools;

import static io.reactivelock.shared.internal.ForeignMember.constructor;
import static io.reactivelock.shared.internal.ForeignMember.method;
import static io.reactivelock.sql.internal.drivers.DriverParts.named;

import io.reactivelock.shared.internal.ForeignMember;
import io.reactivelock.shared.internal.ForeignType;
import java.sql.Connection;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** Tomcat's pool drops an entry that is marked as discarded when that entry returns. */
final class TomcatKind implements PoolKind {
    private static final String PACKAGE = "org.apache.tomcat.jdbc.pool.";

    private static final ForeignType POOLS = named(PACKAGE + "DataSourceProxy");
    private static final ForeignMember SETTINGS = method(POOLS, "getPoolProperties");
    private static final ForeignMember OWNER = method(POOLS, "getPool");

    private static final ForeignType ENTRIES = named(PACKAGE + "PooledConnection");
    private static final ForeignMember NEW_ENTRY =
            constructor(ENTRIES, PACKAGE + "PoolConfiguration", PACKAGE + "ConnectionPool");
    private static final ForeignMember CONNECT = method(ENTRIES, "connect");
    private static final ForeignMember CONNECTION = method(ENTRIES, "getConnection");
    private static final ForeignMember DISCARD = method(ENTRIES, "setDiscarded", "boolean");

    @Override
    public List<String> packages() {
        return List.of(PACKAGE);
    }

    @Override
    public ForeignType pools() {
        return POOLS;
    }

    @Override
    public Optional<Connection> connect(Object pool) throws ReflectiveOperationException {
        Object entry = NEW_ENTRY.callFrom(pool.getClass(), SETTINGS.of(pool), OWNER.of(pool));
        CONNECT.of(entry);
        return Optional.ofNullable((Connection) CONNECTION.of(entry));
    }

    @Override
    public Optional<Eviction> evict(@Nullable Object pool, Connection handle, Connection own)
            throws ReflectiveOperationException {
        Optional<Object> entry = Handles.unwrap(handle, ENTRIES);
        if (entry.isEmpty()) {
            return Optional.empty();
        }
        DISCARD.call(entry.get(), true);
        return Optional.of(Eviction.DONE);
    }
}
