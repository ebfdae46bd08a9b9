package io.reactivelock.vertx;

import static io.reactivelock.Waiting.PATIENCE;
import static org.assertj.core.api.Assertions.assertThat;

import io.reactivelock.Lease;
import io.reactivelock.LockClient;
import io.reactivelock.LockClientOptions;
import io.reactivelock.LockRequest;
import io.reactivelock.operate.LockOperations;
import io.reactivelock.operate.page.LockPage;
import io.reactivelock.operate.page.PageRequest;
import io.reactivelock.operate.page.PageViewer;
import io.reactivelock.testkit.InMemoryLockBackend;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import io.vertx.core.http.HttpClient;
import io.vertx.core.http.HttpMethod;
import io.vertx.core.json.JsonObject;
import io.vertx.ext.auth.User;
import io.vertx.ext.web.Router;
import io.vertx.ext.web.handler.BodyHandler;
import io.vertx.ext.web.handler.SimpleAuthenticationHandler;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import reactor.test.scheduler.VirtualTimeScheduler;

@DisplayName("The web page on Vert.x")
class VertxLockPageTest {
    private static final PageViewer ANN = PageViewer.readOnly().revokingAs("ann");

    private final Vertx vertx = Vertx.vertx();
    private final HttpClient http = vertx.createHttpClient();
    private final VirtualTimeScheduler time = VirtualTimeScheduler.create();
    private final InMemoryLockBackend backend = InMemoryLockBackend.create(time);
    private final LockClient locks =
            LockClient.create(backend, LockClientOptions.defaults().scheduler(time));
    private final LockOperations operations = LockOperations.create(backend).scheduler(time);
    private final VertxLockPage page = VertxLockPage.create(vertx, LockPage.create(operations, "memory"));
    private final Lease lease =
            Objects.requireNonNull(locks.acquire(LockRequest.of("item:1")).block(PATIENCE));

    private int port;

    private record Reply(int status, String body) {}

    @BeforeEach
    void listen() throws TimeoutException {
        Router router = Router.router(vertx);
        router.route("/read/*").handler(BodyHandler.create(false));
        router.route("/late")
                .handler(SimpleAuthenticationHandler.create()
                        .authenticate(route -> vertx.timer(20).map(User.fromName("ann"))));
        router.route("/plain").handler(route -> page.handle(route.request()));
        router.route("/read/forgotten").handler(route -> page.handle(route.request(), ANN));
        router.route()
                .handler(route -> page.handle(route.request(), ANN, route.body().buffer()));
        port = await(vertx.createHttpServer().requestHandler(router).listen(0, "127.0.0.1"))
                .actualPort();
    }

    @AfterEach
    void close() throws TimeoutException {
        await(vertx.close());
        locks.close().block(PATIENCE);
    }

    private static <T> T await(Future<T> result) throws TimeoutException {
        return result.await(PATIENCE.toSeconds(), TimeUnit.SECONDS);
    }

    private Reply send(HttpMethod method, String uri, String body) throws TimeoutException {
        return await(http.request(method, port, "127.0.0.1", uri)
                .compose(request -> request.putHeader("Content-Type", "application/json")
                        .send(body)
                        .compose(response ->
                                response.body().map(text -> new Reply(response.statusCode(), text.toString())))));
    }

    private Reply revoke(String path) throws TimeoutException {
        JsonObject form = JsonObject.of(
                "name", lease.name(),
                "holder", lease.backendHolder().toString(),
                "token", Long.toString(lease.token().value()),
                "reason", "stuck");
        return send(HttpMethod.POST, path, form.encode());
    }

    @Test
    @DisplayName("is read-only by default")
    void isReadOnlyByDefault() throws TimeoutException {
        assertThat(send(HttpMethod.GET, "/plain", "").body()).containsIgnoringCase("<!doctype html>");
        assertThat(revoke("/plain").status()).isEqualTo(403);
        assertThat(send(HttpMethod.GET, "/plain?view=lock&name=item%3A1", "").body())
                .contains(lease.backendHolder().toString());
    }

    @ParameterizedTest
    @ValueSource(strings = {"/direct", "/read/passed", "/late"})
    @DisplayName("revokes and limits bodies, also behind a body handler or an asynchronous authentication")
    void revokesAndLimitsBodiesBehindOtherHandlers(String path) throws TimeoutException {
        assertThat(send(HttpMethod.GET, path, "").status()).isEqualTo(200);
        assertThat(send(HttpMethod.POST, path, "x".repeat(20 * PageRequest.MAX_BODY_BYTES))
                        .status())
                .isEqualTo(413);

        assertThat(revoke(path).body()).contains("taken_over");
        assertThat(lease.release().block(PATIENCE)).isFalse();
    }

    @Test
    @DisplayName("names the remedy if another handler has taken the body")
    void namesTheRemedyIfAnotherHandlerHasTakenTheBody() throws TimeoutException {
        Reply reply = revoke("/read/forgotten");

        assertThat(reply.status()).isEqualTo(500);
        assertThat(reply.body()).contains("Pass it to handle");
    }
}
