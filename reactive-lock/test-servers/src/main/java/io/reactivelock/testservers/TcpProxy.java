package io.reactivelock.testservers;

import io.reactivelock.testservers.TcpPipe.CutOrder;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.function.Consumer;
import reactor.core.publisher.Mono;

/**
 * A TCP proxy on the loopback address that delays, drops and cuts traffic at exact byte positions. The faults of
 * {@link TcpFaults} apply to all connections, including later ones. Immediate cuts affect only open connections. Use
 * {@link #connections()} to affect a single connection.
 *
 * <pre>{@code
 * RedisServer redis = RedisServer.shared();
 * try (TcpProxy proxy = TcpProxy.to(redis.host(), redis.port())) {
 *     String uri = "redis://" + proxy.host() + ":" + proxy.port();
 *     LockClient locks = LockClient.create(RedisLockBackend.create(uri));
 *     Lease lease = locks.acquire(LockRequest.of("order:42")).block();
 *     proxy.swallowReplies();
 *     // assert on the lease here
 *     locks.close().block();
 * }
 * }</pre>
 *
 * <p>Runs on its own daemon threads. Thread-safe.
 */
public final class TcpProxy implements TcpFaults, AutoCloseable {
    private static final int BACKLOG = 1024;

    private volatile InetSocketAddress target;
    private final ServerSocket listener;
    private final Counter accepted = new Counter();
    private final Counter requestBytes = new Counter();
    private final Counter replyBytes = new Counter();
    private final List<TcpConnection> connections = new ArrayList<>();
    private final List<Consumer<TcpConnection>> standing = new ArrayList<>();
    private boolean refusing;

    private TcpProxy(InetSocketAddress target, ServerSocket listener) {
        this.target = target;
        this.listener = listener;
    }

    /**
     * Starts a proxy on a free port.
     *
     * @param host the server's host
     * @param port the server's port
     * @return the proxy; it stops when it is closed or the JVM exits
     */
    public static TcpProxy to(String host, int port) {
        try {
            TcpProxy proxy = new TcpProxy(
                    new InetSocketAddress(host, port), new ServerSocket(0, BACKLOG, InetAddress.getLoopbackAddress()));
            Threads.daemon("tcp-proxy listener", proxy::listen);
            return proxy;
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Accepts on further threads, for hundreds of clients at once: a busy machine is slow to start their threads. */
    void addListeners(int count) {
        for (int i = 0; i < count; i++) {
            Threads.daemon("tcp-proxy listener", this::listen);
        }
    }

    private void listen() {
        while (!listener.isClosed()) {
            try {
                open(listener.accept());
            } catch (IOException e) {
                if (!listener.isClosed()) {
                    throw new UncheckedIOException(e);
                }
            }
        }
    }

    private void open(Socket client) throws IOException {
        accepted.add(1);
        Socket server = new Socket();
        try {
            if (isRefusing()) {
                throw new IOException("refused");
            }
            server.connect(target);
        } catch (IOException e) {
            server.close();
            TcpPipe.end(client, Cut.RESET); // to the client, an unreachable server looks like a reset
            return;
        }
        client.setTcpNoDelay(true);
        server.setTcpNoDelay(true);
        TcpConnection connection = new TcpConnection(client, server, requestBytes::add, replyBytes::add, this::remove);
        add(connection);
        connection.start();
    }

    private synchronized boolean isRefusing() {
        return refusing;
    }

    private synchronized void add(TcpConnection connection) {
        standing.forEach(fault -> fault.accept(connection));
        connections.add(connection);
        if (listener.isClosed()) {
            connection.close();
        }
    }

    private synchronized void remove(TcpConnection connection) {
        connections.remove(connection);
    }

    InetSocketAddress target() {
        return target;
    }

    /** {@return the host that clients connect to} */
    public String host() {
        return listener.getInetAddress().getHostAddress();
    }

    /** {@return the port that clients connect to} */
    public int port() {
        return listener.getLocalPort();
    }

    /** {@return the open connections, the oldest first} */
    public synchronized List<TcpFaults> connections() {
        return List.copyOf(connections);
    }

    /** {@return the number of connections so far, including refused ones} */
    public long accepted() {
        return accepted.total();
    }

    /** {@return the number of request bytes received so far, on all connections} */
    public long requestBytes() {
        return requestBytes.total();
    }

    /** {@return the number of reply bytes received so far, on all connections, including dropped bytes} */
    public long replyBytes() {
        return replyBytes.total();
    }

    /**
     * Waits for connections.
     *
     * @param total the number of {@link #accepted()} to wait for
     * @return completes when the number is reached; cancelling ends the wait
     */
    public Mono<Void> whenAccepted(long total) {
        return accepted.reaches(total);
    }

    /**
     * Waits for requests.
     *
     * @param total the number of {@link #requestBytes()} to wait for
     * @return completes when the number is reached; cancelling ends the wait
     */
    public Mono<Void> whenRequestBytes(long total) {
        return requestBytes.reaches(total);
    }

    /**
     * Waits for replies, which show that the server has executed the requests.
     *
     * @param total the number of {@link #replyBytes()} to wait for
     * @return completes when the number is reached; cancelling ends the wait
     */
    public Mono<Void> whenReplyBytes(long total) {
        return replyBytes.reaches(total);
    }

    /**
     * Sends new connections to another server, as a changed DNS record does. Open connections stay with their server and
     * keep their faults. New connections have none.
     *
     * @param host the other server's host
     * @param port the other server's port
     */
    public synchronized void moveTo(String host, int port) {
        target = new InetSocketAddress(host, port);
        refusing = false;
        standing.clear();
    }

    /** Resets every new connection immediately, until {@link #heal()}. Open connections are not affected. */
    public synchronized void refuse() {
        refusing = true;
    }

    @Override
    public void forwardOnlyRequestBytes(long bytes) {
        lasting(connection -> connection.forwardOnlyRequestBytes(bytes));
    }

    @Override
    public void forwardOnly(long bytes) {
        lasting(connection -> connection.forwardOnly(bytes));
    }

    @Override
    public void holdReplies() {
        lasting(TcpConnection::holdReplies);
    }

    /** Forwards the replies that are held back now, and holds later ones. */
    void stepReplies() {
        now(TcpConnection::stepReplies);
    }

    @Override
    public void releaseReplies() {
        lasting(TcpConnection::releaseReplies);
    }

    @Override
    public void holdRequests() {
        lasting(TcpConnection::holdRequests);
    }

    @Override
    public void releaseRequests() {
        lasting(TcpConnection::releaseRequests);
    }

    @Override
    public void delayReplies(Duration delay) {
        lasting(connection -> connection.delayReplies(delay));
    }

    @Override
    public void delayRequests(Duration delay) {
        lasting(connection -> connection.delayRequests(delay));
    }

    @Override
    public void drainRepliesSlowly(int bytes, Duration pause) {
        lasting(connection -> connection.drainRepliesSlowly(bytes, pause));
    }

    /**
     * Reads requests slowly, as a thin link does. A read that has begun is not affected.
     *
     * @param bytes the number of bytes per read
     * @param pause the time between two reads
     */
    public void drainRequestsSlowly(int bytes, Duration pause) {
        lasting(connection -> connection.drainRequestsSlowly(bytes, pause));
    }

    @Override
    public void cut(Cut cut) {
        now(connection -> connection.cut(cut));
    }

    @Override
    public void cutAfterRequestBytes(long bytes, Cut cut) {
        CutOrder order = new CutOrder(cut);
        lasting(connection -> connection.cutAfterRequestBytes(bytes, order));
    }

    @Override
    public void cutAfterReplyBytes(long bytes, Cut cut) {
        CutOrder order = new CutOrder(cut);
        lasting(connection -> connection.cutAfterReplyBytes(bytes, order));
    }

    @Override
    public void dropServer(Cut cut) {
        now(connection -> connection.dropServer(cut));
    }

    @Override
    public void dropClient(Cut cut) {
        now(connection -> connection.dropClient(cut));
    }

    @Override
    public synchronized void heal() {
        refusing = false;
        standing.clear();
        connections.forEach(TcpConnection::heal);
    }

    private synchronized void lasting(Consumer<TcpConnection> fault) {
        standing.add(fault);
        connections.forEach(fault);
    }

    private void now(Consumer<TcpConnection> fault) {
        List<TcpConnection> open;
        synchronized (this) {
            open = List.copyOf(connections);
        }
        open.forEach(fault);
    }

    /**
     * Injects a random fault for up to three seconds: delayed or dropped replies, or cut or refused connections. Then
     * heals the proxy, resets all connections, and pauses for up to one second. Blocks for the whole time.
     *
     * @param random the source of the fault and its duration
     */
    public void disturb(Random random) {
        switch (random.nextInt(4)) {
            case 0 -> swallowReplies(); // a silent partition
            case 1 -> {
                refuse();
                cut(Cut.RESET);
            }
            case 2 -> cut(Cut.FIN);
            default -> delayReplies(Duration.ofMillis(random.nextInt(500)));
        }
        Mono.delay(Duration.ofMillis(random.nextInt(3_000))).block();
        heal();
        cut(Cut.RESET); // a connection that has lost bytes is unusable
        Mono.delay(Duration.ofMillis(random.nextInt(1_000))).block();
    }

    /** Closes the listener and all connections. Idempotent. */
    @Override
    public void close() {
        try {
            listener.close();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        now(TcpConnection::close);
    }
}
