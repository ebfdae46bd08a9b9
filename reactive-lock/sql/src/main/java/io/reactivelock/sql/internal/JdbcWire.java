package io.reactivelock.sql.internal;

import static io.reactivelock.sql.internal.DriverMembers.at;

import java.io.IOException;
import java.lang.reflect.Proxy;
import java.net.Socket;
import java.net.SocketAddress;
import java.sql.Connection;
import java.util.Optional;
import java.util.stream.Stream;
import reactor.util.Logger;
import reactor.util.Loggers;

/**
 * The socket of a JDBC driver. JDBC's own {@code abort} does not suffice on a silent network: MariaDB's driver first
 * connects to the server, and Connector/J with several hosts waits for the running statement.
 */
public record JdbcWire(Socket socket) implements Wire {

    private static final Logger LOG = Loggers.getLogger(JdbcWire.class);

    /** Returns the socket of a connection from {@link JdbcConnections#ofDriver}, unless its version hides it. */
    public static Optional<Wire> of(Connection driver) {
        Object current = current(driver);
        return Stream.of(
                        "queryExecutor.pgStream.connection",
                        "client.socket",
                        "client.currentClient.socket",
                        "session.protocol.socketConnection.mysqlSocket")
                .flatMap(path -> at(current, path).stream())
                .filter(Socket.class::isInstance)
                .findFirst()
                .map(socket -> new JdbcWire((Socket) socket));
    }

    /** Returns the session id in the greeting of MySQL or MariaDB, or -1. It does not wait for a running statement. */
    public static long greetedId(Connection driver) {
        Object current = current(driver);
        return Stream.of("getThreadId", "getId")
                .flatMap(method -> DriverMembers.call(current.getClass(), current, method).stream())
                .filter(Long.class::isInstance)
                .map(Long.class::cast)
                .findFirst()
                .orElse(-1L);
    }

    /** Connector/J with several hosts keeps its real connection behind a proxy. */
    private static Object current(Object driver) {
        Optional<Object> inner = Proxy.isProxyClass(driver.getClass())
                ? at(Proxy.getInvocationHandler(driver), "currentConnection")
                : at(driver, "thisAsProxy.currentConnection");
        return inner.filter(next -> next != driver).map(JdbcWire::current).orElse(driver);
    }

    @Override
    public long traffic() {
        return 0;
    }

    @Override
    public Optional<SocketAddress> peer() {
        return Optional.ofNullable(socket.getRemoteSocketAddress());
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
