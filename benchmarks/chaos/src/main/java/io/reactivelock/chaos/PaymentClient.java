package io.reactivelock.chaos;

import io.vertx.core.Vertx;
import io.vertx.core.http.HttpClient;
import io.vertx.core.http.HttpClientResponse;
import io.vertx.core.http.HttpMethod;
import io.vertx.core.http.PoolOptions;
import java.time.Duration;
import reactor.core.publisher.Mono;

/** A worker's client of the {@link PaymentService}. */
record PaymentClient(HttpClient http, int port) {
    /** More than a worker's concurrent transactions, so that a slow call delays no other call. */
    private static final int CONNECTIONS = 32;

    static PaymentClient open(Vertx vertx, int port) {
        return new PaymentClient(vertx.createHttpClient(new PoolOptions().setHttp1MaxSize(CONNECTIONS)), port);
    }

    /** @param time how long the service takes, at least a millisecond */
    Mono<Void> pay(Duration time) {
        return VertxCalls.mono(
                        () -> http.request(HttpMethod.POST, port, PaymentService.HOST, "/?millis=" + time.toMillis())
                                .compose(request -> request.send().compose(HttpClientResponse::body)))
                .then();
    }
}
