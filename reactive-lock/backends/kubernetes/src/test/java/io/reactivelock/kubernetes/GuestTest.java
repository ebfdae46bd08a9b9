package io.reactivelock.kubernetes;

import static io.reactivelock.Answers.assertFails;
import static io.reactivelock.Waiting.PATIENCE;
import static io.reactivelock.Waiting.get;
import static io.reactivelock.Waiting.waitUntil;
import static io.reactivelock.kubernetes.TestNamespace.LEASE;
import static io.reactivelock.kubernetes.TestNamespace.attempt;
import static io.reactivelock.testkit.LockBackendContract.newHolder;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.grack.nanojson.JsonObject;
import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import io.reactivelock.ChangesJvm;
import io.reactivelock.Holder;
import io.reactivelock.LockBackendException.Kind;
import io.reactivelock.LogCapture;
import io.reactivelock.spi.LockBackend;
import io.reactivelock.spi.Renewal;
import io.reactivelock.spi.RenewalResult;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.http.HttpClient;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import reactor.core.Disposable;
import reactor.core.publisher.Mono;
import reactor.core.scheduler.Schedulers;
import reactor.test.scheduler.VirtualTimeScheduler;

/** The conduct towards a server in trouble, which a scripted server plays: the test answers each request. */
@ChangesJvm("Reactor's loggers")
class GuestTest {
    @RegisterExtension
    private final LogCapture log = new LogCapture();

    private final BlockingQueue<HttpExchange> requests = new LinkedBlockingQueue<>();
    private final VirtualTimeScheduler time = VirtualTimeScheduler.create();
    private final HttpServer server;
    private final String url;
    private final LeaseApi api;

    GuestTest() throws IOException {
        server = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
        server.createContext("/", requests::add);
        server.start();
        url = "http://127.0.0.1:" + server.getAddress().getPort();
        api = new LeaseApi(new Connections(url, null, () -> "", PATIENCE, Schedulers.parallel()), "shop", time);
    }

    @AfterEach
    void close() {
        api.close();
        server.stop(0);
    }

    @Test
    void waitsForRetryAfterAndLetsRenewalsPass() throws Exception {
        Mono<Boolean> throttled = started(api.get("throttled").hasElement());
        reply(next("throttled"), 429, "7", "Too many requests");
        waitUntil(() -> time.getScheduledTaskCount() == 1);

        time.advanceTimeBy(Duration.ofMillis(6_999));
        Mono<Boolean> renewal =
                started(api.get("renewal").contextWrite(LeaseApi.RENEWAL).hasElement());
        reply(next("renewal"), 404, null, "{}");
        assertThat(get(renewal)).isFalse();
        assertThat(requests).isEmpty();

        time.advanceTimeBy(Duration.ofMillis(1));
        reply(next("throttled"), 404, null, "{}");
        assertThat(get(throttled)).isFalse();
    }

    @Test
    void reportsLastingThrottlingAsTransient() throws Exception {
        Mono<LeaseObject> write = started(api.update("billing", new JsonObject()));
        for (int i = 0; i < LeaseApi.TRIES_WHEN_THROTTLED; i++) {
            reply(next("billing"), 429, "0", "Too many requests");
        }

        assertFails(write, Kind.TRANSIENT, "status 429");
        assertFails(write, Kind.TRANSIENT, "the API server throttles this client");
        assertThat(log.getErrContent()).containsOnlyOnce("can be lost: the API server throttles this client");
    }

    @ParameterizedTest
    @ValueSource(ints = {403, 500})
    @DisplayName("H22: the refusal of a server that is not ready is transient")
    void reportsTheRefusalOfAStartingServerAsTransient(int readiness) throws Exception {
        Mono<LeaseObject> write = started(api.update("billing", new JsonObject()));
        reply(next("billing"), 403, null, "{}");
        reply(nextAt("/readyz"), readiness, null, "not ready");

        assertFails(write, Kind.TRANSIENT, "may still be starting");
    }

    @Test
    @DisplayName("H22: a refused request is repeated, because the server may have become ready since")
    void repeatsARefusedRequestOnAReadyServer() throws Exception {
        Mono<Boolean> read = started(api.get("billing").hasElement());
        reply(next("billing"), 403, null, "{}");
        reply(nextAt("/readyz"), 200, null, "ok");
        reply(next("billing"), 404, null, "{}");

        assertThat(get(read)).isFalse();
    }

    @Test
    @DisplayName("H21: the release of a lease, which also follows its loss, drops its waiting renewal")
    void sendsNoRenewalOfAnEndedLease() throws Exception {
        LockBackend backend = backend();
        Holder holder = newHolder();
        List<Mono<?>> running = new ArrayList<>();
        List<HttpExchange> reads = new ArrayList<>();
        for (int i = 0; i < LeaseApi.RENEWALS_AT_A_TIME; i++) {
            running.add(started(backend.renew(List.of(new Renewal("held", newHolder(), LEASE)))
                    .single()));
            reads.add(next("held"));
        }
        Mono<Boolean> isAnswered = started(
                backend.renew(List.of(new Renewal("lost", holder, LEASE))).hasElements());

        Mono<Boolean> release = started(backend.release("lost", holder));
        reply(next("lost"), 422, null, "{}");
        assertFails(release, Kind.PERMANENT, "status 422");
        for (HttpExchange read : reads) {
            reply(read, 404, null, "{}");
        }

        assertThat(get(Mono.when(running).then(isAnswered))).isFalse();
        assertThat(requests).isEmpty();
        backend.close().block(PATIENCE);
    }

    @Test
    void limitsItsRequestsAndKeepsRenewalsAhead() throws Exception {
        LockBackend backend = backend();
        List<Disposable> burst = IntStream.range(0, 100)
                .mapToObj(i -> attempt(backend, "burst", newHolder()).subscribe())
                .toList();
        for (int i = 0; i < LeaseApi.REQUESTS_AT_A_TIME; i++) {
            next("burst");
        }

        Holder holder = newHolder();
        Mono<RenewalResult> renewal = started(
                backend.renew(List.of(new Renewal("held", holder, LEASE))).single());
        reply(next("held"), 404, null, "{}");

        assertThat(get(renewal)).isEqualTo(new RenewalResult.Lost(holder));
        assertThat(requests).isEmpty();
        burst.forEach(Disposable::dispose);
        backend.close().block(PATIENCE);
    }

    @ParameterizedTest
    @CsvSource({"500, UNKNOWN", "504, UNKNOWN", "200, UNKNOWN", "401, TRANSIENT", "422, PERMANENT", "302, PERMANENT"})
    @DisplayName("A12: a failed write reports whether it may have had an effect")
    void classifiesAFailedWrite(int status, Kind kind) throws Exception {
        Mono<LeaseObject> write = started(api.update("billing", new JsonObject()));
        reply(next("billing"), status, null, "<html>");

        assertFails(write, kind, "cannot update leases in the namespace shop: status " + status);
    }

    @Test
    @DisplayName("G10: a request without a reply ends, and the other connections are not used again")
    void replacesItsConnectionsAfterASilence() throws Exception {
        Connections connections = new Connections(url, null, () -> "", Duration.ofSeconds(5), time);
        Mono<?> write = connections.exchange("billing", "PUT", "/namespaces/shop/leases/billing", "{}");
        Mono<?> silent = started(write);
        next("billing");
        Mono<?> answered = started(write);
        HttpExchange onIdleConnection = next("billing");
        InetSocketAddress idle = onIdleConnection.getRemoteAddress();
        reply(onIdleConnection, 200, null, "{}");
        get(answered);
        HttpClient first = connections.client();

        time.advanceTimeBy(Duration.ofSeconds(5));
        assertFails(silent, Kind.UNKNOWN, "silent for 5s");
        assertThat(first.awaitTermination(PATIENCE)).isTrue();

        Mono<?> later = started(write);
        HttpExchange request = next("billing");
        assertThat(request.getRemoteAddress()).isNotEqualTo(idle);
        reply(request, 200, null, "{}");
        get(later);
        connections.close();
    }

    @Test
    void answersARunningRequestAndThenShutsItsClientDown() throws Exception {
        Connections connections = new Connections(url, null, () -> "", PATIENCE, time);
        Mono<?> running = started(connections.exchange("billing", "GET", "/namespaces/shop/leases/billing", null));
        HttpExchange request = next("billing");
        HttpClient client = connections.client();

        connections.close();
        reply(request, 200, null, "{}");

        get(running);
        assertThat(client.awaitTermination(PATIENCE)).isTrue();
    }

    @Test
    void keepsAMalformedTokenOutOfItsMessage() {
        Connections connections = new Connections(url, null, () -> "top\nsecret", PATIENCE, time);

        assertThatThrownBy(() -> get(connections.exchange("", "GET", "/", null)))
                .hasMessage("the token must be one word in ASCII")
                .hasNoCause();
        connections.close();
    }

    private LockBackend backend() {
        return KubernetesLockBackend.builder()
                .url(url)
                .namespace("shop")
                .replyTimeout(PATIENCE)
                .build();
    }

    private static <T> Mono<T> started(Mono<T> call) {
        return Mono.fromFuture(call.toFuture());
    }

    private HttpExchange next(String lease) throws InterruptedException {
        return nextAt("/namespaces/shop/leases/" + lease);
    }

    private HttpExchange nextAt(String path) throws InterruptedException {
        HttpExchange request = Objects.requireNonNull(requests.poll(PATIENCE.toSeconds(), TimeUnit.SECONDS));
        assertThat(request.getRequestURI().getPath()).endsWith(path);
        return request;
    }

    private static void reply(HttpExchange request, int status, @Nullable String retryAfter, String body)
            throws IOException {
        try (request) {
            request.getRequestBody().readAllBytes();
            if (retryAfter != null) {
                request.getResponseHeaders().set("Retry-After", retryAfter);
            }
            request.sendResponseHeaders(status, body.length());
            request.getResponseBody().write(body.getBytes(UTF_8));
        }
    }
}
