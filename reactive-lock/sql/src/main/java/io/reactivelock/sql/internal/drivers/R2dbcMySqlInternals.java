package io.reactivelock.sql.internal.drivers;

import static io.reactivelock.shared.internal.ForeignMember.field;
import static io.reactivelock.shared.internal.ForeignMember.method;
import static io.reactivelock.sql.internal.drivers.DriverParts.named;

import io.r2dbc.spi.Connection;
import io.reactivelock.shared.internal.ForeignMember;
import io.reactivelock.shared.internal.ForeignType;
import java.util.Objects;
import java.util.Queue;
import org.jspecify.annotations.Nullable;
import reactor.core.publisher.Mono;

/** The internals of r2dbc-mysql. */
final class R2dbcMySqlInternals implements R2dbcDriver {
    static final R2dbcMySqlInternals DRIVER = new R2dbcMySqlInternals();

    private static final ForeignMember CLIENT = field(named("io.asyncer.r2dbc.mysql.MySqlSimpleConnection"), "client");

    private static final ForeignType CLIENTS = named("io.asyncer.r2dbc.mysql.client.Client");
    private static final ForeignMember FORCED_CLOSE = method(CLIENTS, "forceClose");
    private static final ForeignMember CONTEXT = method(CLIENTS, "getContext");
    private static final ForeignMember ID =
            method(named("io.asyncer.r2dbc.mysql.ConnectionContext"), "getConnectionId");

    private static final ForeignType ON_NETTY = named("io.asyncer.r2dbc.mysql.client.ReactorNettyClient");
    private static final ForeignMember TRANSPORT = field(ON_NETTY, "connection");
    private static final ForeignMember REQUESTS = field(ON_NETTY, "requestQueue");
    private static final ForeignMember QUEUE = field(named("io.asyncer.r2dbc.mysql.client.RequestQueue"), "queue");

    private R2dbcMySqlInternals() {}

    @Override
    public boolean owns(Object part) {
        return part.getClass().getName().startsWith("io.asyncer.r2dbc.mysql.");
    }

    @Override
    public @Nullable Object transport(Connection bare) throws ReflectiveOperationException {
        return TRANSPORT.of(CLIENT.of(bare));
    }

    static @Nullable Number handshakeSessionId(Connection bare) throws ReflectiveOperationException {
        return (Number) ID.of(CONTEXT.of(CLIENT.of(bare)));
    }

    /** Returns a close that does not wait for the running statement. */
    static @Nullable Mono<?> forcedClose(Connection bare) throws ReflectiveOperationException {
        return (Mono<?>) FORCED_CLOSE.of(CLIENT.of(bare));
    }

    /** Wraps the queue of requests, so that those which are waiting stay. Returns false if it was wrapped before. */
    static boolean synchronizeQueue(Connection bare) throws ReflectiveOperationException {
        Object requests = Objects.requireNonNull(REQUESTS.of(CLIENT.of(bare)), "the driver's queue");
        synchronized (requests) {
            Queue<?> queue = (Queue<?>) Objects.requireNonNull(QUEUE.of(requests), "the driver's queue");
            if (queue instanceof SynchronizedQueue) {
                return false;
            }
            QUEUE.set(requests, new SynchronizedQueue<>(queue));
            return true;
        }
    }

    /** Tells whether an error without a number reports a broken connection. The first is that of Reactor Netty. */
    static boolean isClosed(Throwable error) {
        return error.getClass().getSimpleName().equals("AbortedException")
                || (error instanceof IllegalStateException && "Request queue was disposed".equals(error.getMessage()));
    }
}
