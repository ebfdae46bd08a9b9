package io.reactivelock.fencing.internal.session;

import io.reactivelock.sql.internal.drivers.DriverSocket;
import java.util.Optional;

/**
 * The part of {@link SqlSession} that gives access to the network connection underneath a pool's wrappers. Several
 * instances can refer to one connection, so caches use {@link #identity} as their key. Dead-connection detection
 * inspects and resets the connection from a timer thread, so no method may block or wait for a running statement.
 */
public interface PhysicalConnection {

    /** Returns an object that stays the same for each borrower of this connection. */
    Object identity();

    /** Returns the session id in the server's handshake, or -1 if the driver does not keep it. */
    long handshakeSessionId();

    /** Returns the socket, unless a wrapper or another version of the driver hides it. */
    Optional<DriverSocket> socket();

    /** Makes the pending calls fail, for a connection whose socket is hidden. */
    void abort();

    /** Resets the socket, or starts to abort the connection if the socket is hidden, so that the pending calls fail. */
    default void cut() {
        socket().ifPresentOrElse(DriverSocket::reset, this::abort);
    }
}
