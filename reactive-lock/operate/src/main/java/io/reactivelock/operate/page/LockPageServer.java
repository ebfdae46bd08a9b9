package io.reactivelock.operate.page;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.io.OutputStream;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.security.SecureRandom;
import java.time.Duration;
import java.util.Collection;
import java.util.HexFormat;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import reactor.core.Disposable;
import reactor.core.publisher.Mono;

/**
 * A small server for a {@link LockPage}, on the JDK's module {@code jdk.httpserver}. It has no TLS and no login: every
 * client that reaches its port can read the lock names. Keep it on the loopback address, and reach it through a tunnel.
 *
 * <p>The server answers only to IP addresses, to {@code localhost}, to the host name of its address, and to the names
 * that you add. Another site therefore cannot read it by pointing its own name at this machine. Each request has a
 * virtual thread, and is dropped after 40 s. Thread-safe.
 */
public final class LockPageServer implements AutoCloseable {
    static final String KEY_HEADER = "X-Lock-Page-Key";

    private static final Duration REQUEST_TIME = Duration.ofSeconds(40);
    private static final int NO_BODY = -1;
    private static final int KEY_BYTES = 16;
    private static final Pattern HOST_NAME = Pattern.compile("[\\w.-]{1,253}");
    private static final SecureRandom RANDOM = new SecureRandom();

    private final LockPage page;
    private final @Nullable PageViewer operator;
    private final PageViewer reader;
    private final String key;
    private final Pattern ownHosts;
    private final ExecutorService workers = Executors.newVirtualThreadPerTaskExecutor();
    private final HttpServer server;
    private final URI uri;

    LockPageServer(
            LockPage page,
            InetSocketAddress address,
            @Nullable PageViewer operator,
            Collection<String> hosts,
            Duration requestTime)
            throws IOException {
        if (address.isUnresolved()) {
            throw new IllegalArgumentException("the address must be resolved, but was " + address);
        }
        StringBuilder names = new StringBuilder(Pattern.quote(address.getHostString()));
        for (String host : hosts) {
            if (!HOST_NAME.matcher(host).matches()) {
                throw new IllegalArgumentException(
                        "a host must be a name without a scheme, port or wildcard, but was '" + host + "'");
            }
            names.append('|').append(Pattern.quote(host));
        }
        this.page = Objects.requireNonNull(page, "page");
        this.operator = operator;
        reader = PageViewer.readOnly()
                .hint(
                        operator == null
                                ? "Start the server with revoking allowed, as rlock serve --allow-revoke does."
                                : "Open the whole address that the server printed, with the key after the #.");
        byte[] random = new byte[KEY_BYTES];
        RANDOM.nextBytes(random);
        key = HexFormat.of().formatHex(random);
        ownHosts = Pattern.compile(
                "(localhost|\\d{1,3}(\\.\\d{1,3}){3}|\\[[0-9a-f:.]+]|" + names + ")(:\\d{1,5})?",
                Pattern.CASE_INSENSITIVE);
        server = HttpServer.create(address, 0);
        uri = URI.create("http://" + host(address.getAddress()) + ":"
                + server.getAddress().getPort() + "/" + (operator == null ? "" : "#key=" + key));
        server.setExecutor(exchange -> workers.execute(() -> runWithin(requestTime, exchange)));
        server.createContext("/", this::handle);
        server.start();
    }

    /**
     * Starts a read-only server.
     *
     * @param page the page
     * @param address the address to listen on; port 0 takes a free port
     * @param hosts further names to answer to, without ports, for a proxy that keeps the browser's {@code Host}
     * @return the running server
     * @throws IOException if the address cannot be bound
     */
    public static LockPageServer start(LockPage page, InetSocketAddress address, Collection<String> hosts)
            throws IOException {
        return new LockPageServer(page, address, null, hosts, REQUEST_TIME);
    }

    /**
     * Starts a server that revokes for a browser with its random key. The key is part of the {@link #uri() address}.
     * Without the key, the page is read-only.
     *
     * @param page the page
     * @param address the address to listen on; port 0 takes a free port
     * @param operator the name under which revocations are logged; see {@link PageViewer#revokingAs}
     * @param hosts further names to answer to, without ports, for a proxy that keeps the browser's {@code Host}
     * @return the running server
     * @throws IOException if the address cannot be bound
     */
    public static LockPageServer startRevoking(
            LockPage page, InetSocketAddress address, String operator, Collection<String> hosts) throws IOException {
        return new LockPageServer(page, address, PageViewer.readOnly().revokingAs(operator), hosts, REQUEST_TIME);
    }

    /** {@return the address to open in a browser} If the server can revoke, its fragment has the secret key. */
    public URI uri() {
        return uri;
    }

    /**
     * Closes the port and all connections, and ends the server's threads. A running revocation goes on. The call blocks
     * for a moment, and is idempotent.
     */
    @Override
    public void close() {
        server.stop(0);
        workers.shutdownNow();
    }

    /** The JDK's server reads and writes without a timeout. An interrupt closes the connection of a stalled client. */
    private static void runWithin(Duration limit, Runnable exchange) {
        Thread worker = Thread.currentThread();
        Disposable deadline = Mono.delay(limit).subscribe(_ -> worker.interrupt());
        try {
            exchange.run();
        } finally {
            deadline.dispose();
        }
    }

    private void handle(HttpExchange http) throws IOException {
        PageReply reply = await(reply(http));
        reply.headers().forEach(http.getResponseHeaders()::set);
        if (http.getRequestMethod().equals("HEAD")) {
            http.sendResponseHeaders(reply.status(), NO_BODY);
            return;
        }
        byte[] body = reply.body().getBytes(StandardCharsets.UTF_8);
        http.sendResponseHeaders(reply.status(), body.length);
        OutputStream out = http.getResponseBody();
        out.write(body);
        out.close();
    }

    /** Waits in the handler, because the JDK's server leaks a broken connection unless the handler throws. */
    private static PageReply await(Mono<PageReply> reply) throws IOException {
        CompletableFuture<PageReply> arrived = reply.toFuture();
        try {
            return arrived.get();
        } catch (ExecutionException e) {
            throw new IOException("the page has failed", e);
        } catch (InterruptedException e) {
            arrived.cancel(false);
            Thread.currentThread().interrupt();
            throw new InterruptedIOException("the request took too long, or the server has closed");
        }
    }

    private Mono<PageReply> reply(HttpExchange http) throws IOException {
        byte[] body = http.getRequestBody().readNBytes(PageRequest.MAX_BODY_BYTES + 1);
        if (body.length > PageRequest.MAX_BODY_BYTES) {
            return Mono.just(
                    PageReply.error(413, "the body must have at most " + PageRequest.MAX_BODY_BYTES + " bytes"));
        }
        if (!ownHosts.matcher(header(http, "Host")).matches()) {
            return Mono.just(PageReply.error(
                    403,
                    "the Host must be an IP address, localhost or a name of the server;"
                            + " add a proxy's name at the start, as rlock serve --allow-host NAME does"));
        }
        if (!"/".equals(http.getRequestURI().getRawPath())) {
            return Mono.just(PageReply.error(404, "the page is at /"));
        }
        PageRequest request = new PageRequest(
                http.getRequestMethod(),
                http.getRequestURI().getRawQuery(),
                http.getRequestHeaders()::getFirst,
                new String(body, StandardCharsets.UTF_8));
        return page.respond(request, operator != null && hasKey(http) ? operator : reader);
    }

    /** Compares in constant time, so that the time of a reply tells nothing about the key. */
    private boolean hasKey(HttpExchange http) {
        return MessageDigest.isEqual(
                key.getBytes(StandardCharsets.UTF_8), header(http, KEY_HEADER).getBytes(StandardCharsets.UTF_8));
    }

    private static String header(HttpExchange http, String name) {
        return Objects.requireNonNullElse(http.getRequestHeaders().getFirst(name), "");
    }

    private static String host(InetAddress address) {
        String host = (address.isAnyLocalAddress() ? InetAddress.getLoopbackAddress() : address).getHostAddress();
        return host.contains(":") ? "[" + host + "]" : host;
    }
}
