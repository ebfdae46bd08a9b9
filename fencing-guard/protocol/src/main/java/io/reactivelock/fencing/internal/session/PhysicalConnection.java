package io.reactivelock.fencing.internal.session;

import io.reactivelock.sql.internal.drivers.DriverSocket;
import java.util.Optional;

/** A connection below its pool and its wrappers. No method blocks, or waits for a running statement. */
public interface PhysicalConnection {

    /** Returns an object that stays the same for each borrower of this connection. */
    Object identity();

    /** Returns the session id in the server's greeting, or -1 if the driver does not keep it. */
    long handshakeSessionId();

    /** Returns the socket, unless a wrapper or another version of the driver hides it. */
    Optional<DriverSocket> socket();

    /** Makes the pending calls fail, for a connection whose socket is hidden. */
    void abort();

    /** Makes the pending calls fail at once. */
    default void cut() {
        socket().ifPresentOrElse(DriverSocket::reset, this::abort);
    }
}
