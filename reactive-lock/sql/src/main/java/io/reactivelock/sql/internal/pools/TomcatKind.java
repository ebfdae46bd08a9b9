package io.reactivelock.sql.internal.pools;

import static io.reactivelock.shared.internal.ForeignMember.constructor;
import static io.reactivelock.shared.internal.ForeignMember.method;
import static io.reactivelock.sql.internal.drivers.DriverParts.named;

import io.reactivelock.shared.internal.ForeignMember;
import io.reactivelock.shared.internal.ForeignType;
import java.lang.reflect.Proxy;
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

    private static final ForeignType INTERCEPTORS = named(PACKAGE + "JdbcInterceptor");
    private static final ForeignMember NEXT = method(INTERCEPTORS, "getNext");
    private static final ForeignType LAST_INTERCEPTORS = named(PACKAGE + "ProxyConnection");
    private static final ForeignMember ENTRY = method(LAST_INTERCEPTORS, "getConnection");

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
        Object entry = entryOf(handle);
        if (entry == null) {
            return Optional.empty();
        }
        DISCARD.call(entry, true);
        return Optional.of(Eviction.DONE);
    }

    /** The pool's handle is a proxy with a chain of interceptors. Only older versions also unwrap to the entry. */
    private static @Nullable Object entryOf(Connection handle) throws ReflectiveOperationException {
        Object link = Proxy.isProxyClass(handle.getClass()) ? Proxy.getInvocationHandler(handle) : handle;
        if (!INTERCEPTORS.isInstance(link)) {
            return Handles.unwrap(handle, ENTRIES).orElse(null);
        }
        while (link != null && !LAST_INTERCEPTORS.isInstance(link)) {
            link = NEXT.of(link);
        }
        return ENTRY.of(link);
    }
}
