package io.reactivelock.sql.internal;

import io.r2dbc.spi.Connection;
import java.lang.reflect.Field;
import java.time.Duration;
import reactor.core.publisher.Mono;

/**
 * Closes a connection of r2dbc-mysql whose statement gets no reply. That driver queues {@code close()} behind the
 * statement, so each connection to a silent server would keep its place in the pool until TCP gives up. (G10) The
 * driver's own method for this case is not public API.
 */
final class ForcedClose {
    private static final String QUEUEING = "io.asyncer.r2dbc.mysql.MySqlSimpleConnection";

    /** The time for an orderly close, which spares the server's log a warning. */
    private static final Duration ORDERLY = Duration.ofMillis(250);

    private ForcedClose() {}

    /** Closes any connection, and cuts a socket of r2dbc-mysql that does not close in time. */
    static Mono<Void> close(Connection connection) {
        Mono<Void> close = Mono.defer(() -> Mono.from(connection.close()));
        return connection.getClass().getName().equals(QUEUEING)
                ? close.timeout(ORDERLY, Mono.defer(() -> cut(connection, close)))
                : close;
    }

    /** Falls back to the orderly close for a version of the driver with other fields. */
    private static Mono<Void> cut(Connection connection, Mono<Void> close) {
        try {
            Field client = connection.getClass().getDeclaredField("client");
            client.setAccessible(true);
            return ((Mono<?>) client.getType().getMethod("forceClose").invoke(client.get(connection))).then();
        } catch (ReflectiveOperationException | RuntimeException e) {
            return close;
        }
    }
}
