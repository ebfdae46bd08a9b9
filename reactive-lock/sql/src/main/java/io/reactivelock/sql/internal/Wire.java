package io.reactivelock.sql.internal;

import java.net.SocketAddress;
import java.util.Optional;

/** The socket below a driver's connection. No method blocks, or waits for the driver. */
public interface Wire {

    /** Returns a number that changes while bytes move, and that never changes if the socket does not show that. */
    long traffic();

    Optional<SocketAddress> peer();

    /**
     * Closes the socket, and drops the bytes that it has not sent. After an orderly close, the operating system would
     * still deliver an abandoned request when the network heals. The driver then fails its pending calls. (A14)
     */
    void reset();
}
