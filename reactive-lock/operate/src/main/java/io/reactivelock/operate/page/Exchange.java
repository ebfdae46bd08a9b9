package io.reactivelock.operate.page;

import com.sun.net.httpserver.HttpExchange;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.concurrent.Executor;
import reactor.core.publisher.Mono;

/** Writes a reply to the JDK's server. Each write blocks, so it runs on a worker and never on a driver's thread. */
record Exchange(HttpExchange http, Executor workers) {
    private static final int CHUNKED = 0;
    private static final int NO_BODY = -1;

    /** Completes when the reply and its stream are written. Fails if the client has left. */
    Mono<Void> send(PageReply reply) {
        return onWorker(() -> start(reply))
                .thenMany(reply.stream().concatMap(event -> onWorker(() -> write(bytes(event))), 0))
                .then(onWorker(http::close));
    }

    private void start(PageReply reply) throws IOException {
        reply.headers().forEach(http.getResponseHeaders()::set);
        if (http.getRequestMethod().equals("HEAD")) {
            http.sendResponseHeaders(reply.status(), NO_BODY);
            return;
        }
        byte[] body = bytes(reply.body());
        http.sendResponseHeaders(reply.status(), reply.isStream() ? CHUNKED : body.length);
        write(body);
    }

    private void write(byte[] bytes) throws IOException {
        http.getResponseBody().write(bytes);
        http.getResponseBody().flush();
    }

    private Mono<Void> onWorker(Write write) {
        return Mono.create(sink -> workers.execute(() -> {
            try {
                write.run();
                sink.success();
            } catch (IOException | RuntimeException e) {
                sink.error(e);
            }
        }));
    }

    private static byte[] bytes(String text) {
        return text.getBytes(StandardCharsets.UTF_8);
    }

    private interface Write {
        void run() throws IOException;
    }
}
