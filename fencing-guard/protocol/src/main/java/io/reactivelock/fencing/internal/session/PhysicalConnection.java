package io.reactivelock.fencing.internal.session;

import io.reactivelock.sql.internal.drivers.DriverSocket;
import java.util.Optional;

/**
 * The network connection underneath a pool's wrappers, which each driver's session exposes. Dead-connection detection
 * inspects and resets it from a timer thread, so no method may block or wait for a running statement.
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
