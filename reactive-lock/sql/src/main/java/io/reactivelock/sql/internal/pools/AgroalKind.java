package io.reactivelock.sql.internal.pools;

import static io.reactivelock.shared.internal.ForeignMember.field;
import static io.reactivelock.shared.internal.ForeignMember.method;
import static io.reactivelock.sql.internal.drivers.DriverParts.named;

import io.reactivelock.shared.internal.ForeignMember;
import io.reactivelock.shared.internal.ForeignType;
import io.reactivelock.sql.internal.drivers.JdbcDrivers;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;
import java.util.Optional;
import javax.sql.XAConnection;
import org.jspecify.annotations.Nullable;

/**
 * Agroal, the pool of Quarkus, drops an entry in the state {@code FLUSH} when that entry returns. With its defaults, it
 * notices no closed connection by itself. Its public {@code flush} would replace the healthy connections too.
 */
final class AgroalKind implements PoolKind {
    private static final String STATE = "io.agroal.pool.ConnectionHandler$State";

    private static final ForeignType POOLS = named("io.agroal.pool.DataSource");
    private static final ForeignMember CORE = field(POOLS, "connectionPool");
    private static final ForeignType CORES = named("io.agroal.pool.ConnectionPool", "io.agroal.pool.Poolless");
    private static final ForeignMember ALL_ENTRIES = field(CORES, "allConnections");
    private static final ForeignMember FACTORY = field(CORES, "connectionFactory");

    private static final ForeignType FACTORIES = named("io.agroal.pool.ConnectionFactory");
    private static final ForeignMember XA_SOURCE = field(FACTORIES, "xaDataSource");
    private static final ForeignMember CONNECT = method(FACTORIES, "createConnection");

    private static final ForeignType HANDLES = named("io.agroal.pool.wrapper.ConnectionWrapper");
    private static final ForeignMember ENTRY = method(HANDLES, "getHandler");

    private static final ForeignType ENTRIES = named("io.agroal.pool.ConnectionHandler");
    private static final ForeignMember CONNECTION = method(ENTRIES, "rawConnection");
    private static final ForeignMember CHANGE_STATE = method(ENTRIES, "setState", STATE, STATE);
    private static final ForeignMember LENT = field(named(STATE), "CHECKED_OUT");
    private static final ForeignMember FLUSH = field(named(STATE), "FLUSH");

    @Override
    public List<String> packages() {
        return List.of("io.agroal.");
    }

    @Override
    public ForeignType pools() {
        return POOLS;
    }

    /** With XA, the close of the connection would leave its session open. */
    @Override
    public Optional<Connection> connect(Object pool) throws SQLException, ReflectiveOperationException {
        Object factory = FACTORY.of(CORE.of(pool));
        XAConnection adapter = XA_SOURCE.of(factory) == null ? (XAConnection) CONNECT.of(factory) : null;
        return adapter == null ? Optional.empty() : Optional.of(adapter.getConnection());
    }

    /** Only a lent entry is marked. A returned one would never leave the pool, and never be lent again. */
    @Override
    public Optional<Eviction> evict(@Nullable Object pool, Connection handle, Connection own)
            throws ReflectiveOperationException {
        Object entry = HANDLES.isInstance(handle) ? ENTRY.of(handle) : entryOf(pool, own);
        if (entry == null) {
            return Optional.empty();
        }
        CHANGE_STATE.call(entry, LENT.callFrom(entry.getClass()), FLUSH.callFrom(entry.getClass()));
        return Optional.of(Eviction.DONE);
    }

    /** Agroal's handle does not unwrap to itself, so behind a wrapper the pool's list is the only way to the entry. */
    private static @Nullable Object entryOf(@Nullable Object pool, Connection own) throws ReflectiveOperationException {
        Iterable<?> entries = (Iterable<?>) ALL_ENTRIES.of(CORE.of(pool));
        if (entries == null) {
            return null;
        }
        for (Object entry : entries) {
            if (CONNECTION.of(entry) instanceof Connection raw && (raw == own || leadsTo(raw, own))) {
                return entry;
            }
        }
        return null;
    }

    /** XA and tracing drivers put a wrapper around the driver's connection. */
    private static boolean leadsTo(Connection raw, Connection own) {
        return !raw.getClass().isInstance(own)
                && Handles.unwrap(raw, JdbcDrivers.typesBelow(raw)).orElse(null) == own;
    }
}
