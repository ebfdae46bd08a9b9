package io.reactivelock.sql.internal.drivers;

import static io.reactivelock.shared.internal.reflection.ForeignMember.field;
import static io.reactivelock.shared.internal.reflection.ForeignMember.method;
import static io.reactivelock.sql.internal.drivers.DriverParts.named;

import io.r2dbc.spi.Connection;
import io.reactivelock.shared.internal.reflection.ForeignMember;
import io.reactivelock.shared.internal.reflection.ForeignType;
import java.util.Objects;
import java.util.Queue;
import org.jspecify.annotations.Nullable;
import reactor.core.publisher.Mono;

/**
 * Reflective access to r2dbc-mysql 1.4.2 and 1.4.3: its network connection and session id, and the members that the
 * workarounds in {@link MySqlDrivers} need. Thread-safe.
 */
final class R2dbcMySqlInternals implements R2dbcDriver {
    static final R2dbcMySqlInternals DRIVER = new R2dbcMySqlInternals();

    private static final ForeignMember CLIENT = field(named("io.asyncer.r2dbc.mysql.MySqlSimpleConnection"), "client");

    private static final ForeignType CLIENT_TYPE = named("io.asyncer.r2dbc.mysql.client.Client");
    private static final ForeignMember FORCE_CLOSE = method(CLIENT_TYPE, "forceClose");
    private static final ForeignMember CONTEXT = method(CLIENT_TYPE, "getContext");
    private static final ForeignMember ID =
            method(named("io.asyncer.r2dbc.mysql.ConnectionContext"), "getConnectionId");

    private static final ForeignType NETTY_CLIENT = named("io.asyncer.r2dbc.mysql.client.ReactorNettyClient");
    private static final ForeignMember TRANSPORT = field(NETTY_CLIENT, "connection");
    private static final ForeignMember REQUESTS = field(NETTY_CLIENT, "requestQueue");
    private static final ForeignMember QUEUE = field(named("io.asyncer.r2dbc.mysql.client.RequestQueue"), "queue");

    private R2dbcMySqlInternals() {}

    @Override
    public boolean owns(Object object) {
        return object.getClass().getName().startsWith("io.asyncer.r2dbc.mysql.");
    }

    @Override
    public @Nullable Object transport(Connection connection) throws ReflectiveOperationException {
        return TRANSPORT.of(CLIENT.of(connection));
    }

    @Override
    public @Nullable Number handshakeSessionId(Connection connection) throws ReflectiveOperationException {
        Number id = (Number) ID.of(CONTEXT.of(CLIENT.of(connection)));
        return id == null ? null : Integer.toUnsignedLong(id.intValue());
    }

    /** Returns a {@code Mono} that closes the connection without waiting for the running statement. */
    static @Nullable Mono<?> forceClose(Connection connection) throws ReflectiveOperationException {
        return (Mono<?>) FORCE_CLOSE.of(CLIENT.of(connection));
    }

    /**
     * Makes the driver's single-producer request queue thread-safe. The queue is wrapped rather than replaced, to keep
     * the requests that are already waiting. Returns true if this call wrapped it, and false if an earlier one did.
     */
    static boolean synchronizeQueue(Connection connection) throws ReflectiveOperationException {
        Object requests = Objects.requireNonNull(REQUESTS.of(CLIENT.of(connection)), "the driver's queue");
        synchronized (requests) {
            Queue<?> queue = (Queue<?>) Objects.requireNonNull(QUEUE.of(requests), "the driver's queue");
            if (queue instanceof SynchronizedQueue) {
                return false;
            }
            QUEUE.set(requests, new SynchronizedQueue<>(queue));
            return true;
        }
    }
}
