package io.reactivelock.spring.idempotency;

import static io.reactivelock.Waiting.PATIENCE;
import static io.reactivelock.Waiting.waitUntil;
import static io.reactivelock.spring.idempotency.RunningTill.isReplay;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.micrometer.core.instrument.Counter;
import io.micrometer.core.instrument.MeterRegistry;
import io.reactivelock.spring.idempotency.RunningTill.Order;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.Socket;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestFactory;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.r2dbc.connection.R2dbcTransactionManager;
import org.springframework.transaction.ReactiveTransactionManager;
import org.springframework.transaction.reactive.TransactionalOperator;
import org.springframework.web.util.pattern.PathPatternParser;
import reactor.core.publisher.Mono;
import reactor.core.publisher.Sinks;

@DisplayName("Handlers with and without a key on PostgreSQL")
@Execution(ExecutionMode.SAME_THREAD) // some tests fill the limits
@Tag("full")
class WithAndWithoutKeyTest implements HandlerTable {
    @AutoClose
    private static RunningTill till;

    private final Order order = till.order();

    @BeforeAll
    static void start() {
        till = new RunningTill(
                Till.class,
                RunningTill.newSchema(),
                "spring.r2dbc.properties.options=default_transaction_isolation=repeatable read",
                "spring.r2dbc.pool.max-size=5",
                "spring.webflux.multipart.max-parts=-1",
                "reactive-lock.idempotency.max-memory=2MB");
    }

    @Override
    public RunningTill till() {
        return till;
    }

    @TestFactory
    Stream<DynamicTest> reportsViolationsOfDeferredConstraints() {
        till.sql
                .sql("CREATE TABLE seat (id text UNIQUE DEFERRABLE INITIALLY DEFERRED)")
                .then()
                .block(PATIENCE);
        Mono<Void> twice = till.sql.sql("INSERT INTO seat VALUES ('a'), ('a')").then();
        Mono<Void> repair = till.sql.sql("DELETE FROM seat").then();
        return Stream.of(
                same("in a method", "409  [Early] []", (each, exchange) -> till.books.joining(twice)),
                same("in a method with a level", "409  [Early] []", (each, exchange) -> till.books.serializable(twice)),
                same(
                        "repaired in a later method",
                        "200 paid [Early] [a]",
                        (each, exchange) -> till.books
                                .joining(each.write("a"))
                                .then(till.books.joining(twice.then(repair)))
                                .thenReturn("paid")),
                row("outside a method", "409  [Early] []", "500 rolled-back [Early] []", (each, exchange) -> twice));
    }

    @Test
    @ExtendWith(OutputCaptureExtension.class)
    void warnsOnlyOfAManagerThatHidesTheLevelOfItsTransactions(CapturedOutput log) { // R12
        Order seen = till.order();
        seen.handle(exchange -> till.books
                .joining(till.books.apart(seen.write("audit")))
                .as(TransactionalOperator.create(till.context.getBean(ReactiveTransactionManager.class))::transactional)
                .thenReturn("paid"));
        order.handle(exchange -> order.write("a")
                .as(TransactionalOperator.create(till.context.getBean(R2dbcTransactionManager.class))::transactional)
                .thenReturn("paid"));

        assertThat(seen.send().body()).isEqualTo("paid");
        assertThat(order.send().body()).isEqualTo("paid");

        assertThat(log).contains(order.path + " uses a transaction manager that was injected by its class");
    }

    @Test
    @DisplayName("R12: a form with many parts reaches the handler")
    void acceptsAFormWithManyParts() {
        String form = IntStream.range(0, 3_000)
                .mapToObj(i -> "--b\r\nContent-Disposition: form-data; name=\"" + i + "\"\r\n\r\nv\r\n")
                .collect(Collectors.joining("", "", "--b--\r\n"));
        order.handle(exchange -> exchange.getMultipartData().map(Map::size));

        assertThat(order.send(order.request("multipart/form-data; boundary=b", form))
                        .body())
                .isEqualTo("3000");
    }

    @Test
    @DisplayName("R4, R6: equal JSON gets the replay, without a removed header, and the meters count each outcome")
    void replaysEqualJson() {
        List<Double> before = counts();
        order.handle(exchange ->
                Mono.fromRunnable(() -> exchange.getResponse().getHeaders().remove("Early")));

        order.send(order.request("application/json", "{\"a\":1,\"b\":2}"));
        var replay = order.send(order.request("application/json", "{ \"b\": 2, \"a\": 1 }"));

        assertThat(isReplay(replay)).isTrue();
        assertThat(replay.headers().map()).doesNotContainKeys("early", "idempotent-canonical", "idempotent-removed");
        assertThat(order.send(order.request("application/json", "{}")).body()).contains("urn:reactive-lock:key-reused");
        assertThat(counts()).isEqualTo(before.stream().map(count -> count + 1).toList());
    }

    private static List<Double> counts() {
        MeterRegistry meters = till.context.getBean(MeterRegistry.class);
        return Stream.of("first_run", "replay", "mismatch")
                .map(outcome -> meters.find("fencing.guard.requests").tag("outcome", outcome).counters().stream()
                        .mapToDouble(Counter::count)
                        .sum())
                .toList();
    }

    @Test
    @DisplayName("R11: slow handlers leave a connection for replays, other work, and their own REQUIRES_NEW")
    void leavesAConnection() {
        order.handle(exchange -> Mono.just("paid"));
        order.send();
        Sinks.Empty<Void> service = Sinks.empty();
        List<Order> slow = Stream.generate(till::order).limit(8).toList();
        slow.forEach(each -> each.handle(exchange ->
                service.asMono().then(till.books.apart(each.write("audit"))).thenReturn("paid")));
        var responses = slow.stream().map(each -> each.start(each.request())).toList();
        waitUntil(() -> slow.stream().mapToInt(each -> each.runs.get()).sum() >= 4);

        assertThat(isReplay(order.send())).isTrue();
        assertThat(order.rows()).isEmpty();
        service.tryEmitEmpty();

        assertThat(responses).map(response -> response.join().body()).containsOnly("paid");
    }

    @Test
    @DisplayName("R11: a body that does not fit gets 503 before it is read, until the client of another has left")
    void limitsTheMemory() throws IOException {
        order.handle(exchange -> Mono.just("paid"));
        String large = "x".repeat(1_000_000);
        List<Socket> two = List.of(announce(large.length()), announce(large.length()));
        waitUntil(() -> two.stream().anyMatch(WithAndWithoutKeyTest::isAnswered));
        Socket refused = two.stream()
                .filter(WithAndWithoutKeyTest::isAnswered)
                .findFirst()
                .orElseThrow();

        assertThat(new String(refused.getInputStream().readNBytes(12), UTF_8)).isEqualTo("HTTP/1.1 503");
        for (Socket socket : two) {
            socket.close();
        }
        waitUntil(() -> order.send(order.request("text/plain", large)).statusCode() == 200);
    }

    private Socket announce(int length) throws IOException {
        Socket socket = new Socket("localhost", till.port());
        socket.getOutputStream()
                .write(("POST " + order.path + " HTTP/1.1\r\nHost: localhost\r\nIdempotency-Key: k\r\nContent-Length: "
                                + length + "\r\n\r\n")
                        .getBytes(UTF_8));
        return socket;
    }

    private static boolean isAnswered(Socket socket) {
        try {
            return socket.getInputStream().available() > 0;
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    @Test
    @DisplayName("a path pattern without a route is found")
    void findsAPatternWithoutARoute() {
        var patterns = Stream.of("/listed/**", "/listed/7", "/*/7", "/listed", "/lsted/**", "/listed/7/items")
                .map(PathPatternParser.defaultInstance::parse)
                .toList();

        assertThat(Routes.withoutRoute(till.context, patterns))
                .containsExactly("/listed", "/lsted/**", "/listed/7/items");
    }
}
