package io.reactivelock.spring.payments;

import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;
import reactor.core.publisher.Mono;

/** A client that pays for orders, with the order's id as the key. */
final class PaymentClient {
    private static final String KEY = "Idempotency-Key";
    private static final String REPLAYED = "idempotent-replayed";
    private static final Duration AFTER_FAILURE = Duration.ofMillis(100);

    private final HttpClient http =
            HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();

    /** The parts of a response that each replay must repeat. */
    record Content(int status, Map<String, List<String>> headers, String body) {
        static Content of(HttpResponse<String> response) {
            Map<String, List<String>> headers = new TreeMap<>();
            response.headers().map().forEach((name, values) -> headers.put(name.toLowerCase(Locale.ROOT), values));
            headers.remove(REPLAYED);
            headers.remove("date");
            return new Content(response.statusCode(), headers, response.body());
        }

        /** Returns whether the response confirms the charge with this id. */
        boolean confirms(long charge) {
            return status == 201
                    && List.of("/charges/" + charge).equals(headers.get("location"))
                    && body.contains("\"id\":" + charge + ",");
        }
    }

    static boolean isReplay(HttpResponse<?> response) {
        return response.headers().allValues(REPLAYED).contains("true");
    }

    private static String quoted(String key) {
        return '"' + key + '"';
    }

    static String body(String order) {
        return "{\"orderId\":\"" + order + "\",\"cents\":1999}";
    }

    /** Sends one attempt. A connection failure signals an {@link IOException}. */
    Mono<HttpResponse<String>> send(String order, int port) {
        HttpRequest request = HttpRequest.newBuilder(URI.create("http://127.0.0.1:" + port + "/charges"))
                .header(KEY, quoted(order))
                .header("Content-Type", "application/json")
                .POST(BodyPublishers.ofString(body(order)))
                .build();
        return Mono.fromFuture(() -> http.sendAsync(request, BodyHandlers.ofString()));
    }

    /** Emits the final response. After 409, 503 or a connection failure, the next attempt goes to the other port. */
    Mono<HttpResponse<String>> pay(String order, int port, int otherPort) {
        Mono<HttpResponse<String>> again = Mono.defer(() -> pay(order, otherPort, port));
        return send(order, port)
                .map(response -> response.statusCode() == 409 || response.statusCode() == 503
                        ? again.delaySubscription(retryAfter(response))
                        : Mono.just(response))
                .onErrorReturn(IOException.class, again.delaySubscription(AFTER_FAILURE))
                .flatMap(next -> next);
    }

    private static Duration retryAfter(HttpResponse<?> response) {
        return Duration.ofSeconds(
                response.headers().firstValueAsLong("Retry-After").orElse(1));
    }
}
