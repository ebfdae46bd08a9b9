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
 * The socket of a JDBC connection. The guard and the lock backend use it to detect and close a dead connection while
 * another thread is blocked in the driver.
 *
 * <p>{@code Connection.abort} can hang on a network that drops packets: MariaDB Connector/J 3.5.6 first opens another
 * connection to the server, and MySQL Connector/J 9.7 with a multi-host URL waits for the running statement.
 */
public record JdbcSocket(Socket socket) implements DriverSocket {

    private static final Logger LOG = Loggers.getLogger(JdbcSocket.class);

    /** Returns the socket of an unwrapped connection, or empty if the driver has none or hides it. */
    public static Optional<DriverSocket> of(Connection connection) {
        return DriverParts.SOCKET
                .reach(connection, () -> JdbcDrivers.of(connection).socket(connection))
                .map(JdbcSocket::new);
    }

    /** Returns a constant, because a {@code Socket} does not count its bytes. */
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
        for (KeepAliveOption setting : KeepAliveOption.values()) {
            setting.jdkOption().flatMap(option -> set(option, setting.value)).ifPresent(undo::add);
        }
        return () -> undo.forEach(Runnable::run);
    }

    /** Sets an option, and returns the action that restores it. Returns empty if the option could not be set. */
    private <T> Optional<Runnable> set(SocketOption<T> option, T value) {
        try {
            T previous = socket.getOption(option);
            socket.setOption(option, value);
            return Optional.of(() -> set(option, previous));
        } catch (IOException | RuntimeException e) {
            LOG.debug("A socket is closed, or lacks the option " + option, e);
            return Optional.empty();
        }
    }

    /** Closes with {@code SO_LINGER} 0, which also keeps a TLS socket from waiting for a blocked writer. */
    @Override
    public void reset() {
        try (socket) {
            socket.setSoLinger(true, 0);
        } catch (IOException e) {
            LOG.debug("A socket reports an error while it is given up", e);
        }
    }
}
