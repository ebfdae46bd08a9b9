package io.reactivelock.sql.internal.drivers;

import java.io.IOException;
import java.net.Socket;
import java.net.SocketOption;
import java.net.StandardSocketOptions;
import java.sql.Connection;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import reactor.util.Logger;
import reactor.util.Loggers;

/**
 * The socket of a JDBC driver. JDBC's own {@code abort} does not suffice on a silent network: MariaDB's driver first
 * connects to the server, and Connector/J with several hosts waits for the running statement.
 */
public record JdbcSocket(Socket socket) implements DriverSocket {

    private static final Logger LOG = Loggers.getLogger(JdbcSocket.class);

    /** Returns the socket of a driver's own connection, unless that is closed, or a wrapper or its version hides it. */
    public static Optional<DriverSocket> of(Connection driver) {
        return JdbcDrivers.socket(driver).map(JdbcSocket::new);
    }

    @Override
    public long traffic() {
        return 0;
    }

    @Override
    public Optional<Ports> ports() {
        return Ports.of(socket.getLocalSocketAddress(), socket.getRemoteSocketAddress());
    }

    @Override
    public Runnable keepAlive() {
        List<Runnable> undo = new ArrayList<>();
        set(StandardSocketOptions.SO_KEEPALIVE, true).ifPresent(undo::add);
        for (KeepAliveTime time : KeepAliveTime.values()) {
            time.ofJdk().flatMap(option -> set(option, time.value())).ifPresent(undo::add);
        }
        return () -> undo.forEach(Runnable::run);
    }

    /** Sets an option, and returns the action that restores it. */
    private <T> Optional<Runnable> set(SocketOption<T> option, T value) {
        try {
            T before = socket.getOption(option);
            socket.setOption(option, value);
            return Optional.of(() -> set(option, before));
        } catch (IOException | RuntimeException e) {
            LOG.debug("A socket is closed, or lacks the option " + option, e);
            return Optional.empty();
        }
    }

    /** Without a time to linger, a socket for TLS does not wait for a blocked writer either. */
    @Override
    public void reset() {
        try (socket) {
            socket.setSoLinger(true, 0);
        } catch (IOException e) {
            LOG.debug("A socket reports an error while it is given up", e);
        }
    }
}
