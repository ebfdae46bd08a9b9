package io.reactivelock.spring.example;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import java.time.Duration;
import java.util.Collection;
import java.util.List;
import java.util.Queue;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Function;
import org.springframework.web.reactive.function.client.WebClient;
import org.springframework.web.reactive.function.client.WebClientException;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;

/** Customers who use all endpoints of the shop and remember the confirmed writes. Some of them disconnect early. */
final class ShopTraffic implements AutoCloseable {
    private static final int CUSTOMERS_PER_ENDPOINT = 3;
    private static final Duration CLIENT_TIMEOUT = Duration.ofSeconds(5);

    final Set<String> orders = ConcurrentHashMap.newKeySet();
    final Set<String> reviews = ConcurrentHashMap.newKeySet();

    /** The stock that each confirmed sale has left. */
    final Queue<Integer> sales = new ConcurrentLinkedQueue<>();

    final AtomicInteger disconnects = new AtomicInteger();

    private final List<WebClient> instances;
    private final CompletableFuture<Void> running;

    ShopTraffic(List<WebClient> instances) {
        this.instances = instances;
        this.running = Mono.when(
                        customers(this::buy), customers(this::order), customers(this::review), customers(this::read))
                .toFuture();
    }

    private Mono<?> buy(WebClient shop) {
        return shop.post()
                .uri("/items/4711/purchase")
                .retrieve()
                .bodyToMono(Product.class)
                .doOnNext(product -> sales.add(product.units()));
    }

    private Mono<?> order(WebClient shop) {
        String reference = UUID.randomUUID().toString();
        return shop.put()
                .uri("/orders/{reference}?sku=4711", reference)
                .retrieve()
                .toBodilessEntity()
                .doOnNext(ok -> orders.add(reference));
    }

    private Mono<?> review(WebClient shop) {
        String comment = UUID.randomUUID().toString();
        return shop.post()
                .uri("/items/4711/reviews?comment={comment}", comment)
                .retrieve()
                .toBodilessEntity()
                .doOnNext(ok -> reviews.add(comment));
    }

    private Mono<?> read(WebClient shop) {
        return shop.get().uri("/items/4711/reviews").retrieve().toBodilessEntity();
    }

    private Mono<Void> customers(Function<WebClient, Mono<?>> request) {
        Mono<?> visit = Mono.defer(() -> {
            ThreadLocalRandom random = ThreadLocalRandom.current();
            Duration timeout = random.nextInt(5) == 0 ? Duration.ofMillis(random.nextInt(1, 30)) : CLIENT_TIMEOUT;
            return request.apply(instances.get(random.nextInt(instances.size())))
                    .timeout(timeout, Mono.fromRunnable(disconnects::incrementAndGet))
                    .onErrorComplete(WebClientException.class); // the faults cause these, and they confirm nothing
        });
        return Flux.range(0, CUSTOMERS_PER_ENDPOINT)
                .flatMap(customer ->
                        visit.then(Mono.delay(Duration.ofMillis(200))).repeat())
                .then();
    }

    /** Waits until each kind of write has been confirmed another twenty times. */
    void awaitProgress() {
        for (Collection<?> confirmed : List.of(sales, orders, reviews)) {
            int target = confirmed.size() + 20;
            await("confirmed writes")
                    .atMost(Duration.ofMinutes(2))
                    .until(() -> confirmed.size() >= target || running.isDone());
        }
        assertThat(running).isNotDone();
    }

    @Override
    public void close() {
        running.cancel(false);
    }
}
