package io.reactivelock.sql.internal.drivers;

import java.net.InetSocketAddress;
import java.net.SocketAddress;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** The socket below a driver's connection. No method blocks, or waits for the driver. */
public interface DriverSocket {

    /** Returns a number that changes while bytes move, and that never changes if the socket does not show that. */
    long traffic();

    /** The two ends of a TCP connection. */
    record Ports(int local, int remote) {
        static Optional<Ports> of(@Nullable SocketAddress local, @Nullable SocketAddress remote) {
            return local instanceof InetSocketAddress own && remote instanceof InetSocketAddress peer
                    ? Optional.of(new Ports(own.getPort(), peer.getPort()))
                    : Optional.empty();
        }
    }

    /** Returns the ports, unless this is no TCP connection. */
    Optional<Ports> ports();

    /**
     * Lets the operating system test the peer, and fail the connection after 30 s without a packet from it. Returns the
     * action that restores the previous settings.
     */
    Runnable keepAlive();

    /**
     * Closes the socket, and drops the bytes that it has not sent. After an orderly close, the operating system would
     * still deliver an abandoned request when the network heals. The driver then fails its pending calls. (A14)
     */
    void reset();
}
