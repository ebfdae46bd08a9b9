package io.reactivelock.sql.internal;

import io.r2dbc.spi.Connection;
import java.util.List;
import reactor.core.publisher.Mono;

/** A lock backend's request that commits by itself. Both methods read the whole reply, and emit its rows. */
public interface BackendCall<T> {
    /** The lock name for calls that concern no single lock. */
    String NO_LOCK = "";

    /** Returns the lock name for error messages, or {@link #NO_LOCK}. */
    String what();

    /** Runs on a connection of the backend's own. */
    Mono<List<T>> on(Connection connection);

    /** Runs on a connection of the application, which may have an open transaction or other settings. */
    Mono<List<T>> on(BorrowedConnection borrowed);
}
