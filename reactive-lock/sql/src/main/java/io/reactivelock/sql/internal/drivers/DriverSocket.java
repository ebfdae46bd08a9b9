package io.reactivelock.sql.internal.drivers;

import java.net.InetSocketAddress;
import java.net.SocketAddress;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * The socket of a database connection. The guard and the lock backends use it to detect and close a dead connection
 * while the driver is still waiting for a reply. Any thread may call it; no method blocks or waits for the driver.
 */
public interface DriverSocket {

    /**
     * Returns an activity counter to compare with the previous result; it is not a number of bytes. On Netty, the first
     * call starts the counting, and a blocked event loop also counts as activity. On JDBC, it is constant.
     */
    long traffic();

    /** The port numbers at the two ends of a TCP connection. */
    record Ports(int local, int remote) {
        static Optional<Ports> of(@Nullable SocketAddress local, @Nullable SocketAddress remote) {
            return local instanceof InetSocketAddress client && remote instanceof InetSocketAddress server
                    ? Optional.of(new Ports(client.getPort(), server.getPort()))
                    : Optional.empty();
        }
    }

    /** Returns the ports, or empty if this is not a TCP connection. */
    Optional<Ports> ports();

    /**
     * Enables TCP keep-alive, so that the operating system fails the connection after 30 s without a packet from the
     * peer. That timing needs platform support, and applies only while no sent data is unacknowledged. Returns an
     * action that restores the previous socket options.
     */
    Runnable keepAlive();

    /**
     * Closes the socket with a TCP reset, which drops unsent bytes and makes the driver fail its pending calls. After a
     * graceful close, the operating system would still deliver an abandoned request when the network recovers. (A14)
     */
    void reset();
}
