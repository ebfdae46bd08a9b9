package io.reactivelock.spring.idempotency;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.DynamicTest.dynamicTest;

import io.reactivelock.spring.idempotency.RunningTill.Order;
import java.net.http.HttpResponse;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BiFunction;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestFactory;
import org.springframework.dao.DuplicateKeyException;
import org.springframework.http.HttpStatus;
import org.springframework.http.ResponseCookie;
import org.springframework.http.ResponseEntity;
import org.springframework.transaction.ReactiveTransactionManager;
import org.springframework.transaction.TransactionDefinition;
import org.springframework.transaction.reactive.TransactionalOperator;
import org.springframework.transaction.support.DefaultTransactionDefinition;
import org.springframework.web.server.ResponseStatusException;
import org.springframework.web.server.ServerWebExchange;
import reactor.core.publisher.Mono;
import reactor.core.publisher.Sinks;
import reactor.util.context.Context;

/** Handlers with and without a key, on a database whose default is REPEATABLE READ. (R12) */
interface HandlerTable {
    RunningTill till();

    @TestFactory
    default Stream<DynamicTest> behavesTheSameWithAndWithoutAKey() {
        Till.Books books = till().books;
        return Stream.of(
                same(
                        "two writes",
                        "200 paid [Early] [a, b]",
                        (order, exchange) -> order.write("a")
                                .then(books.joining(order.write("b")))
                                .thenReturn("paid")),
                same(
                        "a 4xx as a value",
                        "402  [Early] [a]",
                        (order, exchange) -> order.write("a")
                                .thenReturn(ResponseEntity.status(402).build())),
                same("a cookie", "200 paid [Early, Set-Cookie] []", (order, exchange) -> {
                    exchange.getResponse()
                            .addCookie(ResponseCookie.from("a", "1").build());
                    return Mono.just("paid");
                }),
                same("a removed header", "200 paid [] []", (order, exchange) -> {
                    exchange.getResponse().getHeaders().remove("Early");
                    return Mono.just("paid");
                }),
                same("a header before an exception", "429  [Early, Mark] []", (order, exchange) -> {
                    exchange.getResponse().getHeaders().set("Mark", "1");
                    return Mono.error(new ResponseStatusException(HttpStatus.TOO_MANY_REQUESTS));
                }),
                same(
                        "a short read after a write",
                        "200 true [Early] [a]",
                        (order, exchange) -> order.write("a")
                                .then(books.reading(till().sql
                                                .sql("SELECT CONCAT('a', 'b') UNION SELECT 'c'")
                                                .fetch()
                                                .all())
                                        .hasElements())),
                same(
                        "a failed method",
                        "402  [Early] []",
                        (order, exchange) -> books.joining(order.write("a").then(Mono.error(new Till.Declined())))),
                same("a retry after an optimistic conflict", "200 2 [Early] [new]", this::retriesAConflict),
                same(
                        "the database's level",
                        "200 snapshot [Early] [other]",
                        (order, exchange) -> books.plain(level(order))),
                same(
                        "a method's level",
                        "200 current [Early] [other]",
                        (order, exchange) -> count(order).then(books.readCommitted(level(order)))),
                same(
                        "an inner method's level",
                        "200 snapshot [Early] [other]",
                        (order, exchange) -> books.plain(books.readCommitted(level(order)))),
                same(
                        "a stronger inner level",
                        "200 paid [Early] [a]",
                        (order, exchange) -> books.plain(order.write("a").then(books.serializable(Mono.just("paid"))))),
                same(
                        "an operator's level",
                        "200 current [Early] [other]",
                        (order, exchange) -> readCommitted().transactional(level(order))));
    }

    @TestFactory
    default Stream<DynamicTest> differsDeliberatelyWithAKey() {
        Till.Books books = till().books;
        return Stream.of(
                row("an exception", "402  [Early, Set-Cookie] [a]", "402  [Early] []", (order, exchange) -> {
                    exchange.getResponse()
                            .addCookie(ResponseCookie.from("a", "1").build());
                    return order.write("a").then(Mono.error(new Till.Declined()));
                }),
                row(
                        "an exception handler without a result",
                        "409  [Early] [a]",
                        "409  [Early] []",
                        (order, exchange) -> order.write("a").then(Mono.error(new DuplicateKeyException("taken")))),
                row(
                        "a request for a retry",
                        "409  [Early, Set-Cookie] [a]",
                        "409  [Early] []",
                        (order, exchange) -> order.write("a")
                                .thenReturn(ResponseEntity.status(409)
                                        .header("Retry-After", "1")
                                        .header("Set-Cookie", "a=1")
                                        .build())),
                row(
                        "a success after a failed write",
                        "200 paid [Early] []",
                        "500 rolled-back [Early] []",
                        (order, exchange) -> books.joining(order.write("a").then(Mono.error(new Till.Declined())))
                                .onErrorComplete()
                                .thenReturn("paid")),
                row(
                        "a stronger level after a write",
                        "200 paid [Early] [a]",
                        "500 misuse [Early] []",
                        (order, exchange) -> order.write("a").then(books.serializable(Mono.just("paid")))),
                row(
                        "a commit in SQL",
                        "200 paid [Early] [a]",
                        "500 misuse [Early] []",
                        (order, exchange) -> order.write("a")
                                .then(till().sql.sql("COMMIT").then().onErrorComplete())
                                .thenReturn("paid")));
    }

    @Test
    @DisplayName("R12: of three SERIALIZABLE requests that all see no sale, at most one commits its own")
    default void keepsAnInvariantUnderSerializable() {
        Order sales = till().order();
        AtomicInteger readers = new AtomicInteger();
        Sinks.Empty<Void> allHaveRead = Sinks.empty();
        var responses = IntStream.range(0, 3)
                .mapToObj(i -> {
                    Order order = till().order();
                    order.handle(exchange -> till().books
                            .serializable(count(sales)
                                    .delayUntil(count -> {
                                        if (readers.incrementAndGet() == 3) {
                                            allHaveRead.tryEmitEmpty();
                                        }
                                        return allHaveRead.asMono();
                                    })
                                    .then(sales.write("" + i))
                                    .thenReturn("paid")));
                    return order.start(order.request());
                })
                .toList();

        long paid = responses.stream()
                .filter(response -> response.join().statusCode() == 200)
                .count();
        assertThat(sales.rows()).hasSize((int) paid).hasSizeLessThan(2);
    }

    /** The update finds its row only if the transaction's snapshot has the rival's commit. */
    private Mono<?> retriesAConflict(Order order, ServerWebExchange exchange) {
        AtomicInteger tries = new AtomicInteger();
        String rename = "UPDATE sale SET id = '" + order.id + "new' WHERE id = '" + order.id + "%s'";
        Mono<Long> attempt = count(order)
                .delayUntil(seen -> tries.incrementAndGet() == 1 ? elsewhere(order.write("1")) : Mono.empty())
                .flatMap(seen -> till().sql.sql(rename.formatted(seen)).fetch().rowsUpdated())
                .filter(rows -> rows > 0)
                .single();
        return till().books.plain(attempt).retry(1).map(rows -> tries.get());
    }

    private TransactionalOperator readCommitted() {
        DefaultTransactionDefinition definition = new DefaultTransactionDefinition();
        definition.setIsolationLevel(TransactionDefinition.ISOLATION_READ_COMMITTED);
        return TransactionalOperator.create(till().context.getBean(ReactiveTransactionManager.class), definition);
    }

    /** Tells whether a second read sees the commit of another connection. */
    private Mono<String> level(Order order) {
        return count(order)
                .then(elsewhere(order.write("other")))
                .then(count(order))
                .map(count -> count == 0 ? "snapshot" : "current");
    }

    private static Mono<Void> elsewhere(Mono<Void> work) {
        return work.contextWrite(ofRequest -> Context.empty());
    }

    private Mono<Long> count(Order order) {
        return till().sql
                .sql("SELECT count(*) FROM sale WHERE id LIKE '" + order.id + "%'")
                .map(row -> row.get(0, Long.class))
                .one();
    }

    default DynamicTest same(String name, String outcome, BiFunction<Order, ServerWebExchange, Mono<?>> handler) {
        return row(name, outcome, outcome, handler);
    }

    default DynamicTest row(
            String name, String withoutKey, String withKey, BiFunction<Order, ServerWebExchange, Mono<?>> handler) {
        return dynamicTest(
                name,
                () -> assertThat(List.of(outcome(handler, false), outcome(handler, true)))
                        .as(name)
                        .containsExactly(withoutKey, withKey));
    }

    /** Returns the status, the body of a success or the type of a problem, some headers, and the committed rows. */
    private String outcome(BiFunction<Order, ServerWebExchange, Mono<?>> handler, boolean hasKey) {
        Order order = till().order();
        order.handle(exchange -> handler.apply(order, exchange));
        HttpResponse<String> response = order.send(hasKey ? order.request() : order.withoutKey(order.path));
        String body = response.statusCode() == 200
                ? response.body()
                : response.body().replaceAll("(?s).*urn:reactive-lock:([a-z-]+).*|.*", "$1");
        List<String> headers = Stream.of("Early", "Mark", "Set-Cookie")
                .filter(name -> response.headers().firstValue(name).isPresent())
                .toList();
        return response.statusCode() + " " + body + " " + headers + " " + order.rows();
    }
}
