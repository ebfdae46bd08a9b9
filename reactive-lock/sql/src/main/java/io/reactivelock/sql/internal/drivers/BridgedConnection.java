package io.reactivelock.sql.internal.drivers;

import io.r2dbc.spi.Connection;
import java.util.Optional;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;

/** A connection of a JDBC driver, with the operations that the backends otherwise take from an R2DBC driver. */
public interface BridgedConnection extends Connection {
    /** Returns the session id in the server's greeting, or -1. */
    long handshakeSessionId();

    /** Returns the socket, if the driver shows it. */
    Optional<DriverSocket> wire();

    /** Makes {@link #close()} evict the session from its pool. Otherwise it returns there with its own settings. */
    void markUnusable();

    /** Interrupts the running statement on PostgreSQL, also after {@link #close()}. */
    Mono<Void> cancelRequest();

    /** Returns the payloads on a channel of PostgreSQL until the connection ends, if the driver shows them. */
    Optional<Flux<String>> notifications(String channel);

    /** An error or a warning of such a connection. */
    interface Report {
        /** Returns the function of PostgreSQL that raised the report, if the driver shows it. */
        Optional<String> routine();
    }
}
