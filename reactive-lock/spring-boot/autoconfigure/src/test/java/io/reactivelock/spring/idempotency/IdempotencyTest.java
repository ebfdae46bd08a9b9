package io.reactivelock.spring.idempotency;

import static io.reactivelock.Waiting.PATIENCE;
import static io.reactivelock.Waiting.waitUntil;
import static io.reactivelock.spring.idempotency.RunningTill.isReplay;
import static io.reactivelock.spring.idempotency.TransactionContract.assertReplay;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.buffer.UnpooledByteBufAllocator;
import io.reactivelock.LockClient;
import io.reactivelock.LockRequest;
import io.reactivelock.fencing.FencingGuard;
import io.reactivelock.spring.idempotency.RunningTill.Order;
import java.io.IOException;
import java.net.Socket;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.springframework.core.io.FileSystemResource;
import org.springframework.core.io.buffer.DataBuffer;
import org.springframework.core.io.buffer.NettyDataBufferFactory;
import org.springframework.dao.DuplicateKeyException;
import org.springframework.http.MediaType;
import org.springframework.http.ResponseCookie;
import org.springframework.http.ResponseEntity;
import org.springframework.http.codec.multipart.FormFieldPart;
import org.springframework.http.server.reactive.ServerHttpResponse;
import org.springframework.transaction.reactive.TransactionSynchronization;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;
import reactor.core.publisher.Sinks;

@DisplayName("Idempotent requests on PostgreSQL")
@Tag("full")
class IdempotencyTest implements TransactionContract {
    static final String FORM = "application/x-www-form-urlencoded";

    @AutoClose
    private static RunningTill till;

    private final Order order = till.order();

    @BeforeAll
    static void start() {
        till = new RunningTill(
                Till.class,
                RunningTill.newSchema(),
                "reactive-lock.idempotency.required=true",
                "reactive-lock.idempotency.max-request-body=1KB",
                "reactive-lock.idempotency.max-response-body=1KB");
    }

    @Override
    public RunningTill till() {
        return till;
    }

    @Override
    public String endOfSession() {
        return "SELECT pg_terminate_backend(pg_backend_pid())";
    }

    static HttpRequest.Builder multipart(Order order, String boundary, String amount) {
        return order.request(
                "multipart/form-data; boundary=" + boundary,
                "--%1$s\r\nContent-Disposition: form-data; name=\"amount\"\r\n\r\n%2$s\r\n--%1$s--\r\n"
                        .formatted(boundary, amount));
    }

    @Test
    @DisplayName("R4: the annotation and the paths select POST requests, which need a key")
    void selectsPostRequestsByAnnotationAndPath() {
        order.handle(exchange -> Mono.just("run " + order.runs));

        HttpResponse<String> missing = order.send(order.withoutKey(order.path));
        assertThat(missing.statusCode()).isEqualTo(400);
        assertThat(missing.headers().firstValue("Content-Type")).hasValue("application/problem+json");
        assertThat(order.send(order.withoutKey("/listed/" + order.id)).statusCode())
                .isEqualTo(400);
        assertThat(order.send(order.withoutKey("/annotated/plain-" + order.id)).body())
                .isEqualTo("run 1");
        assertThat(order.send(order.request().GET()).body()).isEqualTo("run 2");
        HttpRequest.Builder listed = order.withoutKey("/listed/" + order.id).header("Idempotency-Key", order.id);
        assertThat(order.send(listed).body()).isEqualTo("run 3");
        assertThat(order.send(listed).body()).isEqualTo("run 3");
        assertThat(order.send().statusCode()).isEqualTo(422);
    }

    @Test
    @DisplayName("R6: a replay has the handler's headers, fresh ones of filters and CORS, and no cookie")
    void replaysTheHandlersHeadersWithoutCookies() {
        order.handle(exchange -> {
            ServerHttpResponse response = exchange.getResponse();
            response.addCookie(ResponseCookie.from("visit", "1").build());
            response.beforeCommit(
                    () -> Mono.fromRunnable(() -> response.getHeaders().add("Receipt", "late")));
            return Mono.just(
                    ResponseEntity.noContent().header("Receipt", "a", "b").build());
        });

        assertThat(order.send(order.request().header("Origin", "https://c.example"))
                        .statusCode())
                .isEqualTo(403);
        HttpResponse<String> first = order.send(order.request().header("Origin", "https://a.example"));
        HttpResponse<String> replay = order.send(order.request().header("Origin", "https://b.example"));

        assertThat(List.of(first, replay)).allSatisfy(response -> {
            assertThat(response.statusCode()).isEqualTo(204);
            assertThat(response.headers().allValues("Receipt")).containsExactly("a", "b", "late");
            assertThat(response.headers().allValues("Late"))
                    .hasSize(1)
                    .isEqualTo(response.headers().allValues("Early"));
        });
        assertThat(first.headers().allValues("Set-Cookie")).containsExactly("visit=1");
        assertThat(replay.headers().allValues("Set-Cookie")).isEmpty();
        assertThat(replay.headers().allValues("Early"))
                .isNotEqualTo(first.headers().allValues("Early"));
        assertThat(replay.headers().allValues("Access-Control-Allow-Origin")).containsExactly("https://b.example");
        assertThat(order.runs).hasValue(1);
    }

    @Test
    @DisplayName("R4: an anonymous request with another API key does not get the stored response")
    void separatesAnonymousUsers() {
        order.handle(exchange -> Mono.just("receipt"));
        HttpRequest.Builder request = order.withoutKey(order.path).header("Idempotency-Key", "order-1");
        assertThat(order.send(request.setHeader("X-Api-Key", "alice")).body()).isEqualTo("receipt");

        assertThat(order.send(request.setHeader("X-Api-Key", "bob")).statusCode())
                .isEqualTo(422);

        assertThat(isReplay(order.send(request.setHeader("X-Api-Key", "alice"))))
                .isTrue();
        assertThat(order.runs).hasValue(1);
    }

    @Test
    @DisplayName("a form reaches the handler, and belongs to the fingerprint")
    void includesAFormInTheFingerprint() {
        order.handle(exchange -> exchange.getFormData().map(form -> form.getFirst("amount")));

        assertThat(order.send(order.request(FORM, "amount=5")).body()).isEqualTo("5");
        assertThat(isReplay(order.send(order.request(FORM, "amount=5")))).isTrue();
        assertThat(order.send(order.request(FORM, "amount=6")).statusCode()).isEqualTo(422);
    }

    @Test
    @DisplayName("parts reach the handler, and a retry may have another boundary")
    void replaysPartsWithAnotherBoundary() {
        order.handle(exchange ->
                exchange.getMultipartData().map(parts -> ((FormFieldPart) parts.getFirst("amount")).value()));

        assertThat(order.send(multipart(order, "one", "5")).body()).isEqualTo("5");
        assertThat(isReplay(order.send(multipart(order, "another", "5")))).isTrue();
        assertThat(order.send(multipart(order, "one", "6")).statusCode()).isEqualTo(422);
    }

    @Test
    @DisplayName("a failed precondition is stored with its status")
    void storesAFailedPrecondition() {
        order.handle(exchange -> exchange.checkNotModified("\"new\"") ? Mono.empty() : Mono.just("changed"));

        assertThat(order.send(order.request().header("If-Match", "\"old\"")).statusCode())
                .isEqualTo(412);
        assertReplay(order, 412, "");
    }

    @Test
    @DisplayName("R7: a large body gets 413 before its end")
    void rejectsALargeBodyBeforeItsEnd() throws IOException {
        order.handle(exchange -> Mono.just("paid"));
        for (String rest : List.of(
                "Content-Length: 1025\r\n\r\n", "Transfer-Encoding: chunked\r\n\r\n401\r\n" + "x".repeat(1025))) {
            try (Socket socket = raw(rest)) {
                assertThat(new String(socket.getInputStream().readNBytes(12), UTF_8))
                        .isEqualTo("HTTP/1.1 413");
            }
        }
        assertThat(order.send(order.request("text/plain", "x".repeat(1024))).body())
                .isEqualTo("paid");
        assertThat(order.runs).hasValue(1);
    }

    private Socket raw(String rest) throws IOException {
        Socket socket = new Socket("localhost", till.port());
        socket.setSoTimeout((int) PATIENCE.toMillis());
        String head = "POST " + order.path + " HTTP/1.1\r\nHost: localhost\r\nIdempotency-Key: " + order.id + "\r\n";
        socket.getOutputStream().write((head + rest).getBytes(UTF_8));
        return socket;
    }

    @Test
    @DisplayName("R7: an endless stream is cancelled and rolls back, and its buffers are released")
    void cancelsAnEndlessStreamAndReleasesItsBuffers() {
        List<ByteBuf> made = new CopyOnWriteArrayList<>();
        Flux<DataBuffer> endless = Flux.generate(sink -> {
            ByteBuf buffer = Unpooled.copiedBuffer(new byte[300]);
            made.add(buffer);
            sink.next(new NettyDataBufferFactory(UnpooledByteBufAllocator.DEFAULT).wrap(buffer));
        });
        order.handle(exchange -> order.write("row").then(exchange.getResponse().writeWith(endless)));

        HttpResponse<String> response = order.send();

        assertThat(response.statusCode()).isEqualTo(500);
        assertThat(response.body()).contains("at most 1024 bytes");
        assertThat(order.rows()).isEmpty();
        assertThat(made).isNotEmpty().allMatch(buffer -> buffer.refCnt() == 0);
    }

    @Test
    @DisplayName("events are stored whole; a stream that breaks rolls back, although an @ExceptionHandler takes it")
    void storesEventsWholeAndRollsBackABrokenStream() {
        order.handle(exchange -> {
            Flux<DataBuffer> events = Flux.just("data:1\n\n", "data:2\n\n")
                    .map(event -> exchange.getResponse().bufferFactory().wrap(event.getBytes(UTF_8)))
                    .concatWith(order.runs.get() == 1 ? Mono.error(new Till.Declined()) : Mono.empty());
            exchange.getResponse().getHeaders().setContentType(MediaType.TEXT_EVENT_STREAM);
            return order.write("row").then(exchange.getResponse().writeAndFlushWith(events.map(Mono::just)));
        });

        assertThat(order.send().statusCode()).isEqualTo(500);
        assertThat(order.rows()).isEmpty();
        assertThat(order.send().body()).isEqualTo("data:1\n\ndata:2\n\n");
        HttpResponse<String> replay = order.send();
        assertThat(replay.body()).isEqualTo("data:1\n\ndata:2\n\n");
        assertThat(replay.headers().firstValue("Content-Type")).hasValue("text/event-stream");
        assertThat(order.runs).hasValue(2);
    }

    @Test
    @DisplayName("a file is stored, not sent by zero-copy")
    void storesTheContentOfAFile(@TempDir Path folder) throws IOException {
        Path receipt = Files.writeString(folder.resolve("receipt.txt"), "first");
        order.handle(exchange -> Mono.just(new FileSystemResource(receipt)));

        assertThat(order.send().body()).isEqualTo("first");
        Files.writeString(receipt, "second");
        assertReplay(order, 200, "first");
    }

    @Test
    @DisplayName("a repository's cancelled read and its error without a failed statement do not stop the commit")
    void commitsAfterACancelledReadOrARepositoryError() {
        order.handle(exchange -> order.write("row")
                .then(till.sales.findAll().next())
                .then(till.sales.save(new Till.Sale(order.id + "absent")).onErrorComplete())
                .thenReturn("paid"));

        assertThat(order.send().body()).isEqualTo("paid");
        assertThat(order.rows()).containsExactly("row");
    }

    @Test
    @DisplayName("a success after a failed statement becomes 500")
    void answers500AfterAnIgnoredStatementFailure() {
        order.handle(exchange -> order.write("row")
                .then(order.write("row"))
                .onErrorComplete(DuplicateKeyException.class)
                .thenReturn("paid"));

        assertThat(order.send().statusCode()).isEqualTo(500);
        assertThat(order.rows()).isEmpty();
    }

    @Test
    @DisplayName("R8: the work of a client that disconnects commits, and its retry gets the response")
    void commitsAfterTheClientDisconnects() throws IOException {
        Sinks.Empty<Void> gone = Sinks.empty();
        CompletableFuture<Void> cancelled = new CompletableFuture<>();
        Till.AROUND.put(order.path, rest -> rest.doFinally(signal -> cancelled.complete(null)));
        order.handle(exchange -> gone.asMono().then(order.write("row")).thenReturn("paid"));

        Socket socket = raw("Content-Length: 0\r\n\r\n");
        waitUntil(() -> order.runs.get() == 1);
        socket.close();
        waitUntil(cancelled::isDone);
        gone.tryEmitEmpty();

        assertThat(isReplay(order.sendUntilFree())).isTrue();
        assertThat(order.rows()).containsExactly("row");
    }

    @Test
    @DisplayName("under the lock of an earlier filter, a disconnect rolls the work back, because it frees the lock")
    void rollsBackAfterADisconnectUnderALock() throws IOException {
        LockClient locks = till.context.getBean(LockClient.class);
        FencingGuard guard = till.context.getBean(FencingGuard.class);
        List<Integer> outcomes = new CopyOnWriteArrayList<>();
        CompletableFuture<Void> written = new CompletableFuture<>();
        Till.AROUND.put(order.path, rest -> guard.withLock(locks, LockRequest.of(order.id), lease -> rest));
        order.handle(exchange -> order.write("row")
                .then(TransactionContract.watch(outcomes, Mono.empty()))
                .then(Mono.fromRunnable(() -> written.complete(null)))
                .then(order.runs.get() == 1 ? Mono.never() : Mono.just("paid")));

        Socket socket = raw("Content-Length: 0\r\n\r\n");
        waitUntil(written::isDone);
        socket.close();
        waitUntil(() -> !outcomes.isEmpty());

        assertThat(outcomes).containsExactly(TransactionSynchronization.STATUS_ROLLED_BACK);
        assertThat(order.sendUntilFree().body()).isEqualTo("paid");
    }

    @Test
    @DisplayName("R4: a principal without a name is refused, and a name that resembles an object's identity works")
    void requiresAPrincipalWithAName() {
        order.handle(exchange -> Mono.just("paid"));
        for (String name : List.of("", "anna.Berg@10442")) {
            Till.PRINCIPALS.put(order.path, () -> name);
            assertThat(order.send().body()).contains(name.isEmpty() ? "must have a name" : "paid");
        }
        assertReplay(order, 200, "paid");
    }
}
