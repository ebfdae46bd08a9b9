package io.reactivelock.spring.payments;

import io.reactivelock.spring.payments.PaymentClient.Content;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;

/** The requests for all orders on one path, which is one column of the demo's table. Not thread-safe. */
final class OrderLoad {
    private final String name;
    private final PaymentClient client;
    private final Map<String, List<CompletableFuture<Content>>> requests = new HashMap<>();

    OrderLoad(String name, String path) {
        this.name = name;
        this.client = new PaymentClient(path);
    }

    String order(int number) {
        return name + "-" + number;
    }

    /** Starts a request, which the client retries until it has a final response. */
    void send(int order, int port, int otherPort) {
        requests.computeIfAbsent(order(order), any -> new ArrayList<>())
                .add(client.pay(order(order), port, otherPort).map(Content::of).toFuture());
    }

    /** Returns whether any attempt for the order has a response, final or not. */
    boolean hasResponse(String order) {
        return client.responses(response -> PaymentClient.isFor(order, response)) > 0;
    }

    /** Waits for the final responses to all requests so far. */
    void awaitResponses() {
        requests.keySet().forEach(this::responses);
    }

    private List<Content> responses(String order) {
        return Await.value(
                "the responses for " + order,
                Flux.fromIterable(requests.getOrDefault(order, List.of()))
                        .concatMap(Mono::fromFuture)
                        .collectList());
    }

    /** Waits for all final responses, and only then reads the charges. */
    Outcome outcome(PaymentDatabase database) throws SQLException {
        awaitResponses();
        List<Outcome.Order> orders = new ArrayList<>();
        for (String order : requests.keySet()) {
            orders.add(new Outcome.Order(responses(order), database.charges(order)));
        }
        return new Outcome(
                orders,
                client.responses(409),
                client.responses(503),
                client.connectionFailures(),
                client.responses(PaymentClient::isReplay));
    }
}
