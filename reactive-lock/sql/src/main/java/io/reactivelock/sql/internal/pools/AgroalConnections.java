package io.reactivelock.sql.internal.pools;

import static io.reactivelock.shared.internal.reflection.ForeignMember.field;
import static io.reactivelock.shared.internal.reflection.ForeignMember.method;
import static io.reactivelock.sql.internal.drivers.DriverParts.named;

import io.reactivelock.shared.internal.reflection.ForeignMember;
import io.reactivelock.shared.internal.reflection.ForeignType;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicReferenceFieldUpdater;
import javax.sql.XAConnection;
import org.jspecify.annotations.Nullable;

/**
 * Reaches the entry that Agroal keeps for each connection, its {@code ConnectionHandler}. Borrowers and JTA's commit
 * both use the connection of that entry, so a proxy in its place sees everything. A <em>handle</em> is the wrapper that
 * Agroal passes to a borrower or an interceptor.
 */
public final class AgroalConnections {
    private static final ForeignType WRAPPER_TYPE = named("io.agroal.pool.wrapper.ConnectionWrapper");
    private static final ForeignMember GET_HANDLER = method(WRAPPER_TYPE, "getHandler");

    private static final ForeignType HANDLER_TYPE = named("io.agroal.pool.ConnectionHandler");
    private static final ForeignMember CONNECTION = field(HANDLER_TYPE, "connection");
    private static final ForeignMember SOURCE = field(HANDLER_TYPE, "xaConnection");
    private static final ForeignMember STATE_UPDATER = field(HANDLER_TYPE, "stateUpdater");

    private static final ForeignType STATE_TYPE = named("io.agroal.pool.ConnectionHandler$State");
    private static final ForeignMember CHECKED_OUT = field(STATE_TYPE, "CHECKED_OUT");
    private static final ForeignMember FLUSH = field(STATE_TYPE, "FLUSH");

    /** The source of a connection without XA. Unlike a driver's, it always returns the same connection. */
    private static final ForeignType ADAPTOR_TYPE = named("io.agroal.pool.util.XAConnectionAdaptor");

    private AgroalConnections() {}

    /** Marks the interceptor that fences a pool's connections, which changes none of their settings. */
    public interface Fence {}

    /** Marks an interceptor that decides in which schema the library's tables are, so that no new connection can. */
    public interface HomeSelector {}

    /** Returns the connection that the driver has opened, regardless of {@link #replace}. */
    public static Connection original(Connection handle) throws ReflectiveOperationException, SQLException {
        return originalOf(handler(handle));
    }

    /** Makes later handles and JTA use another connection, and returns the previous one. It does not work with XA. */
    public static Connection replace(Connection handle, Connection next) throws ReflectiveOperationException {
        Object handler = handler(handle);
        Connection previous = (Connection) Objects.requireNonNull(CONNECTION.of(handler));
        CONNECTION.set(handler, next);
        return previous;
    }

    /** Makes the pool close a borrowed connection when it is returned. */
    public static void discard(Connection handle) throws ReflectiveOperationException {
        flush(handler(handle));
    }

    /** Returns null if a proxy hides Agroal's handle. */
    static @Nullable Object visibleHandler(Connection handle) throws ReflectiveOperationException {
        return WRAPPER_TYPE.isInstance(handle) ? handler(handle) : null;
    }

    static Connection originalOf(Object handler) throws ReflectiveOperationException, SQLException {
        return SOURCE.of(handler) instanceof XAConnection source && ADAPTOR_TYPE.isInstance(source)
                ? source.getConnection()
                : (Connection) Objects.requireNonNull(CONNECTION.of(handler));
    }

    /** Marks the handler only while it is checked out. A marked idle one would stay in the pool unused forever. */
    @SuppressWarnings("unchecked")
    static void flush(Object handler) throws ReflectiveOperationException {
        Class<?> type = handler.getClass();
        var state = (AtomicReferenceFieldUpdater<Object, Object>) Objects.requireNonNull(STATE_UPDATER.callFrom(type));
        state.compareAndSet(handler, CHECKED_OUT.callFrom(type), FLUSH.callFrom(type));
    }

    private static Object handler(Connection handle) throws ReflectiveOperationException {
        return Objects.requireNonNull(GET_HANDLER.of(handle));
    }
}
