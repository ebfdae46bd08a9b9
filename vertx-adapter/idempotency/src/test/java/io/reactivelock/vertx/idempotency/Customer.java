package io.reactivelock.vertx.idempotency;

import static org.assertj.core.api.Assertions.assertThat;

import io.vertx.core.Context;
import io.vertx.core.Future;
import io.vertx.core.MultiMap;
import io.vertx.core.Vertx;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.http.HttpClient;
import io.vertx.core.http.HttpClientOptions;
import io.vertx.core.http.HttpClientRequest;
import io.vertx.core.http.HttpMethod;
import io.vertx.core.http.HttpVersion;
import io.vertx.core.http.PoolOptions;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;

/** An HTTP client of a server on this machine. */
final class Customer {
    private final Vertx vertx;
    private final Context context;
    private final HttpClient client;
    private final int port;

    Customer(Vertx vertx, int port, HttpVersion version) {
        this.vertx = vertx;
        this.context = vertx.getOrCreateContext();
        this.client = vertx.createHttpClient(
                new HttpClientOptions().setProtocolVersion(version).setHttp2ClearTextUpgrade(false),
                new PoolOptions().setHttp1MaxSize(20));
        this.port = port;
    }

    record Reply(int status, MultiMap headers, Buffer body) {
        boolean isReplayed() {
            return "true".equals(headers.get("Idempotent-Replayed"));
        }

        void assertProblem(int expected, String detail) {
            assertThat(status).as(body.toString()).isEqualTo(expected);
            assertThat(headers.get("Content-Type")).isEqualTo("application/problem+json");
            assertThat(headers.contains("Retry-After")).isEqualTo(expected == 409 || expected == 503);
            assertThat(body.toJsonObject().getInteger("status")).isEqualTo(expected);
            assertThat(body.toJsonObject().getString("detail")).contains(detail);
        }
    }

    Future<HttpClientRequest> open(HttpMethod method, String uri) {
        return client.request(method, port, "127.0.0.1", uri);
    }

    /**
     * Sends a request with alternating header names and values. It runs on one context, so it misses no early reply.
     */
    Future<Reply> send(HttpMethod method, String uri, String body, String... headers) {
        return Future.future(reply -> context.runOnContext(nothing -> open(method, uri)
                .compose(request -> {
                    for (int i = 0; i < headers.length; i += 2) {
                        request.headers().add(headers[i], headers[i + 1]);
                    }
                    Future<Reply> answer = replyTo(request);
                    request.end(body);
                    return answer;
                })
                .onComplete(reply)));
    }

    static Future<Reply> replyTo(HttpClientRequest request) {
        return request.response()
                .compose(response ->
                        response.body().map(body -> new Reply(response.statusCode(), response.headers(), body)));
    }

    Future<Reply> post(String key) {
        return send(HttpMethod.POST, "/payments", key, "Idempotency-Key", key);
    }

    /** Repeats a request while the reply has a Retry-After header. */
    Future<Reply> retrying(Supplier<Future<Reply>> request) {
        return request.get()
                .compose(reply -> reply.headers().contains("Retry-After")
                        ? vertx.timer(50, TimeUnit.MILLISECONDS).compose(later -> retrying(request))
                        : Future.succeededFuture(reply));
    }
}
