package io.reactivelock.sql.internal;

import io.r2dbc.spi.Connection;
import io.r2dbc.spi.ConnectionFactory;
import java.io.IOException;
import java.lang.reflect.Field;
import java.time.Duration;
import java.util.Optional;
import reactor.core.publisher.Mono;

/**
 * The parts of r2dbc-mysql and r2dbc-mariadb that R2DBC has no method for. Both drivers are optional, so this class uses
 * reflection. A version with other members counts as a driver without the part.
 */
public final class MySqlDrivers {
    private static final String MYSQL_CONNECTION = "io.asyncer.r2dbc.mysql.MySqlSimpleConnection";

    /** The time for an orderly close, which spares the server's log a warning. */
    private static final Duration ORDERLY = Duration.ofMillis(250);

    private MySqlDrivers() {}

    /**
     * Closes any connection. r2dbc-mysql queues {@code close()} behind a running statement, so each connection to a
     * silent server would keep its place in the pool until TCP gives up. Its socket is therefore cut. (G10)
     */
    static Mono<Void> close(Connection connection) {
        Mono<Void> close = Mono.defer(() -> Mono.from(connection.close()));
        Mono<Void> cut = Mono.defer(() -> ofField(connection, "client", "forceClose")
                .map(closing -> ((Mono<?>) closing).then())
                .orElse(close));
        return connection.getClass().getName().equals(MYSQL_CONNECTION) ? close.timeout(ORDERLY, cut) : close;
    }

    /** Tells whether an error without a number reports a broken connection. */
    public static boolean isClosed(Throwable error) {
        return error instanceof IOException
                || error.getClass().getSimpleName().equals("AbortedException")
                || (error instanceof IllegalStateException && "Request queue was disposed".equals(error.getMessage()));
    }

    /** Returns the session id in the server's greeting, or -1. A proxy that understands SQL sends an id of its own. */
    public static long greetedId(Connection connection) {
        Connection bare = PooledConnections.bare(connection);
        if (bare instanceof BridgedConnection bridged) {
            return bridged.greetedId();
        }
        return ofField(bare, "client", "getContext")
                .flatMap(context -> call(context.getClass(), context, "getConnectionId"))
                .or(() -> call(bare.getClass(), bare, "getThreadId"))
                .map(id -> Integer.toUnsignedLong(((Number) id).intValue()))
                .orElse(-1L);
    }

    /** Tells whether r2dbc-mariadb runs an open transaction again after a lost connection. */
    public static boolean replaysTransactions(ConnectionFactory factory) {
        return ofField(PooledConnections.bare(factory), "configuration", "isTransactionReplay")
                .filter(Boolean.TRUE::equals)
                .isPresent();
    }

    private static Optional<Object> ofField(Object owner, String name, String method) {
        try {
            Field field = owner.getClass().getDeclaredField(name);
            field.setAccessible(true);
            return call(field.getType(), field.get(owner), method);
        } catch (ReflectiveOperationException | RuntimeException otherVersion) {
            return Optional.empty();
        }
    }

    private static Optional<Object> call(Class<?> type, Object receiver, String method) {
        try {
            return Optional.ofNullable(type.getMethod(method).invoke(receiver));
        } catch (ReflectiveOperationException | RuntimeException otherVersion) {
            return Optional.empty();
        }
    }
}
