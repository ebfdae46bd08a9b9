package io.reactivelock.upgrades;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import io.reactivelock.testservers.KubernetesServer;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.http.HttpResponse;
import java.util.regex.Pattern;

/** A relay that adds a number to each resourceVersion of a real API server, as a managed cluster's can be large. */
final class ShiftedVersions implements AutoCloseable {
    private static final Pattern VERSION = Pattern.compile("\"resourceVersion\":\\s*\"(\\d+)\"");

    private final KubernetesServer server;
    private final long offset;
    private final HttpServer relay;

    ShiftedVersions(KubernetesServer server, long offset) throws IOException {
        this.server = server;
        this.offset = offset;
        relay = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
        relay.createContext("/", this::pass);
        relay.start();
    }

    String url() {
        return "http://127.0.0.1:" + relay.getAddress().getPort();
    }

    private void pass(HttpExchange call) throws IOException {
        try (call) {
            String body = shifted(new String(call.getRequestBody().readAllBytes(), UTF_8), -offset);
            HttpResponse<String> reply =
                    server.send(call.getRequestMethod(), call.getRequestURI().toString(), body);
            byte[] bytes = shifted(reply.body(), offset).getBytes(UTF_8);
            call.sendResponseHeaders(reply.statusCode(), bytes.length);
            call.getResponseBody().write(bytes);
        }
    }

    private static String shifted(String json, long by) {
        return VERSION.matcher(json)
                .replaceAll(found -> "\"resourceVersion\":\"" + (Long.parseLong(found.group(1)) + by) + "\"");
    }

    @Override
    public void close() {
        relay.stop(0);
    }
}
