package io.reactivelock.testservers;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/** An HTTP server that takes the place of a proxy's server for one request, and rejects it. */
final class RefusingFrontEnd {
    private final TcpProxy proxy;
    private final InetSocketAddress origin;
    private final int status;
    private final Map<String, String> headers;
    private @Nullable HttpServer server;

    RefusingFrontEnd(TcpProxy proxy, int status, Map<String, String> headers) {
        this.proxy = proxy;
        this.origin = proxy.target();
        this.status = status;
        this.headers = Map.copyOf(headers);
    }

    void start() {
        try {
            HttpServer started = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
            started.createContext("/", this::reject);
            started.start();
            server = started;
            moveTo(started.getAddress());
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private void reject(HttpExchange exchange) throws IOException {
        try (exchange) {
            exchange.getRequestBody().readAllBytes();
            moveTo(origin);
            headers.forEach(exchange.getResponseHeaders()::set);
            exchange.getResponseHeaders().set("Connection", "close");
            exchange.sendResponseHeaders(status, -1);
        }
    }

    void stop() {
        moveTo(origin);
        Objects.requireNonNull(server, "server").stop(0);
    }

    private void moveTo(InetSocketAddress address) {
        proxy.moveTo(address.getHostString(), address.getPort());
    }
}
