package io.reactivelock.sql.internal.drivers;

import io.r2dbc.spi.Connection;
import java.util.Optional;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;

/**
 * A JDBC connection that is adapted to R2DBC, so that the lock backends can run on a {@code DataSource}. The module
 * {@code reactive-lock-jdbc} implements it. This package calls these methods, from any thread, where it would otherwise
 * use the internals of an R2DBC driver.
 */
public interface BridgedConnection extends Connection {
    /** Returns the session id that the server sent in the handshake, or -1 if it is unknown. */
    long handshakeSessionId();

    /** Returns the socket, if the driver exposes it. */
    Optional<DriverSocket> socket();

    /**
     * Makes {@link #close()} evict the connection if it comes from the application's pool. An unmarked one returns to
     * that pool, provided that its original settings can be restored.
     */
    void markUnusable();

    /** Asks PostgreSQL on subscription to cancel the running statement. This also works after {@link #close()}. */
    Mono<Void> cancelRequest();

    /**
     * Returns the {@code NOTIFY} payloads of a PostgreSQL channel until the connection closes, or empty if the driver
     * does not expose notifications. The caller must execute {@code LISTEN} itself.
     */
    Optional<Flux<String>> notifications(String channel);

    /** An error or warning of a bridged connection, which may come from the server or from the client. */
    interface Report {
        /** Returns the function of PostgreSQL that raised the report, if the driver exposes it. */
        Optional<String> routine();
    }
}
