package io.reactivelock.chaos;

import io.vertx.core.Vertx;
import io.vertx.core.http.HttpServerRequest;
import java.util.Objects;
import reactor.core.publisher.Mono;

/** The HTTP service that transactions call between their statements. The parent runs it on a loopback port. */
record PaymentService(Vertx vertx, int port) {
    static final String HOST = "127.0.0.1";

    static Mono<PaymentService> start() {
        return Mono.fromSupplier(VertxCalls::start)
                .flatMap(vertx -> VertxCalls.mono(() -> vertx.createHttpServer()
                                .requestHandler(request -> reply(vertx, request))
                                .listen(0, HOST))
                        .map(server -> new PaymentService(vertx, server.actualPort())));
    }

    /** The caller chooses the delay, so that it follows from the caller's seed. */
    private static void reply(Vertx vertx, HttpServerRequest request) {
        long millis = Long.parseLong(Objects.requireNonNull(request.getParam("millis")));
        vertx.setTimer(millis, timer -> request.response().end());
    }

    Mono<Void> close() {
        return VertxCalls.mono(vertx::close);
    }
}
