package io.reactivelock.sql.internal;

import io.r2dbc.spi.Connection;
import java.util.List;
import reactor.core.publisher.Mono;

/**
 * One self-committing request of the PostgreSQL or MySQL lock backend, such as an acquisition or a renewal.
 *
 * <p>{@link BackendConnections} chooses the connection and calls one of the two {@code on} methods, on any thread. Both
 * methods must read the whole reply before they emit its rows. A call on the pool can be sent again after a lost
 * connection, so it must be idempotent.
 */
public interface BackendCall<T> {
    /** The lock name for calls that concern no single lock. */
    String NO_LOCK = "";

    /** Returns the lock name for error messages, or {@link #NO_LOCK}. */
    String lockName();

    /** Runs a call that must not wait for the pool, such as a renewal batch, on a connection of the backend. */
    Mono<List<T>> on(Connection connection);

    /** Runs the call on a connection from the application's pool, as is usual. It may have an open transaction. */
    Mono<List<T>> on(BorrowedConnection borrowed);
}
