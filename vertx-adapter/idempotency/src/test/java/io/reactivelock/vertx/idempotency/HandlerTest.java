package io.reactivelock.vertx.idempotency;

import static io.reactivelock.Waiting.waitUntil;
import static io.reactivelock.vertx.idempotency.Shop.await;
import static io.vertx.core.http.HttpMethod.PATCH;
import static io.vertx.core.http.HttpMethod.POST;
import static io.vertx.core.http.HttpMethod.PUT;
import static io.vertx.core.http.HttpVersion.HTTP_1_1;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import io.reactivelock.idempotency.IdempotencyOptions;
import io.reactivelock.testservers.PostgresExtension;
import io.reactivelock.vertx.idempotency.Customer.Reply;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.http.HttpClientRequest;
import io.vertx.core.http.HttpVersion;
import io.vertx.core.json.JsonObject;
import io.vertx.ext.auth.User;
import io.vertx.ext.web.handler.BodyHandler;
import io.vertx.ext.web.handler.HttpException;
import io.vertx.ext.web.handler.SimpleAuthenticationHandler;
import io.vertx.sqlclient.Pool;
import java.lang.reflect.Proxy;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;

/** The rules of HTTP and Vert.x Web, on PostgreSQL. */
@Tag("full")
class HandlerTest extends ServedShop {
    private static final String KEY = "Idempotency-Key";

    @RegisterExtension
    static final PostgresExtension POSTGRES = new PostgresExtension();

    private static Shop shared;

    HandlerTest() {
        super(shared);
    }

    @BeforeAll
    static void createTables() {
        shared = Shop.on(POSTGRES.server());
    }

    @Test
    @DisplayName("R4: another method, path, query, body or form with the same key is 422")
    void comparesRequests() {
        Customer customer = serve(this::pay);
        String[] form = {KEY, "k", "Content-Type", "application/x-www-form-urlencoded"};
        assertThat(await(customer.send(POST, "/a?q=1", "n=1", form)).status()).isEqualTo(201);

        List.of(
                        customer.send(PATCH, "/a?q=1", "n=1", form),
                        customer.send(POST, "/b?q=1", "n=1", form),
                        customer.send(POST, "/a?q=2", "n=1", form),
                        customer.send(POST, "/a?q=1", "n=2", form),
                        customer.send(POST, "/a?q=1", "", form))
                .forEach(reply -> await(reply).assertProblem(422, "another method"));

        assertThat(await(customer.send(POST, "/a?q=1", "n=1", form)).isReplayed())
                .isTrue();
        assertThat(payments()).isOne();
    }

    @Test
    @DisplayName("R4: an anonymous request with another API key does not get the stored response")
    void separatesAnonymousUsers() {
        Customer customer = serve(this::pay);
        String[] alice = {KEY, "order-1", "X-Api-Key", "alice"};
        assertThat(await(customer.send(POST, "/", "", alice)).status()).isEqualTo(201);

        await(customer.send(POST, "/", "", KEY, "order-1", "X-Api-Key", "bob")).assertProblem(422, "other credentials");

        assertThat(await(customer.send(POST, "/", "", alice)).isReplayed()).isTrue();
        assertThat(payments()).isOne();
    }

    @Test
    @DisplayName("R4: a missing, repeated, malformed or long key is 400")
    void checksTheKey() {
        Customer customer = serve(pool, options.required(true), this::pay);

        await(customer.send(POST, "/", "")).assertProblem(400, "needs an Idempotency-Key");
        await(customer.send(POST, "/", "", KEY, "a", KEY, "a")).assertProblem(400, "one Idempotency-Key");
        await(customer.post("\"open")).assertProblem(400, "printable ASCII");
        await(customer.post("k".repeat(256))).assertProblem(400, "1 to 255");

        assertThat(payments()).isZero();
    }

    @Test
    @DisplayName("A request without a key, or with another method, runs each time and stores nothing")
    void runsWithoutAKey() {
        Customer customer = serve(this::pay);

        for (int i = 0; i < 2; i++) {
            assertThat(await(customer.send(POST, "/", "")).status()).isEqualTo(201);
            assertThat(await(customer.send(PUT, "/", "", KEY, "k")).status()).isEqualTo(201);
        }

        assertThat(List.of(payments(), keys())).containsExactly(4L, 0L);
    }

    @Test
    @DisplayName("R4: a key belongs to the user's subject, or to the result of the caller function")
    void separatesCallers() {
        Customer customer = serve(HTTP_1_1, router -> {
            VertxIdempotency idempotency = VertxIdempotency.create(vertx, pool, options);
            idempotency.withBody(router.route());
            router.route()
                    .handler(SimpleAuthenticationHandler.create()
                            .authenticate(context -> Future.succeededFuture(User.create(
                                    JsonObject.of("sub", context.request().getHeader("User"))))));
            router.post("/user").handler(idempotency.handler(this::pay));
            router.post("/tenant").handler(idempotency.handler(context -> "tenant", this::pay));
        });

        assertThat(List.of("ann", "bob", "ann"))
                .map(user -> await(customer.send(POST, "/user", "", KEY, "k", "User", user))
                        .isReplayed())
                .containsExactly(false, false, true);
        assertThat(List.of("ann", "bob"))
                .map(user -> await(customer.send(POST, "/tenant", "", KEY, "k", "User", user))
                        .isReplayed())
                .containsExactly(false, true);
        await(customer.send(POST, "/user", "", KEY, "k", "User", "ann", "Host", "b.shop.example"))
                .assertProblem(422, "another tenant");
        assertThat(await(customer.send(POST, "/tenant", "", KEY, "k", "Host", "b.shop.example"))
                        .isReplayed())
                .isTrue();
        await(customer.send(POST, "/user", "", KEY, "k")).assertProblem(500, "no subject");
        await(customer.send(POST, "/user", "", KEY, "k", "User", "")).assertProblem(500, "must have a name");
        assertThat(payments()).isEqualTo(3);
    }

    @ParameterizedTest
    @CsvSource({"500, false, false", "429, false, false", "402, false, true", "500, true, true"})
    @DisplayName("R5: the status decides whether the work commits, with and without a key")
    void commitsByStatus(int status, boolean storeServerErrors, boolean commits) {
        Customer customer = serve(
                pool,
                options.storeServerErrors(storeServerErrors),
                (context, transaction) -> pay(context, transaction).map(IdempotentResponse.json(status, "no")));

        List<Reply> replies =
                List.of(await(customer.post("k")), await(customer.send(POST, "/", "")), await(customer.post("k")));

        assertThat(replies)
                .extracting(reply -> reply.status() + " " + reply.body())
                .containsOnly(status + " \"no\"");
        assertThat(replies.get(2).isReplayed()).isEqualTo(commits);
        assertThat(payments()).isEqualTo(commits ? 2 : 0);
    }

    @Test
    @DisplayName("A failure of the work rolls back, and reaches the failure handlers unchanged")
    void passesFailuresOn() {
        for (Throwable failure : List.of(new HttpException(413), new TimeoutException("of another service"))) {
            Customer customer = serve(HTTP_1_1, router -> {
                routes(pool, options, (context, tx) -> pay(context, tx).compose(paid -> Future.failedFuture(failure)))
                        .accept(router);
                router.route().failureHandler(context -> context.redirect("/" + (context.failure() == failure)));
            });

            Reply reply = await(customer.retrying(() -> customer.post("k")));

            assertThat(reply.status() + " " + reply.headers().get("Location")).isEqualTo("302 /true");
        }
        assertThat(List.of(payments(), keys())).containsOnly(0L);
    }

    @Test
    @DisplayName("R6: a replay has neither the cookies nor the earlier headers of the first response")
    void storesOnlyTheWorksHeaders() {
        AtomicInteger requests = new AtomicInteger();
        Customer customer = serve(HTTP_1_1, router -> {
            router.route().handler(context -> {
                context.response()
                        .putHeader("Trace", "t" + requests.incrementAndGet())
                        .putHeader("Set-Cookie", "early=1")
                        .putHeader("Cache-Control", "public");
                context.next();
            });
            IdempotentResponse response =
                    IdempotentResponse.of(200).header("Set-Cookie", "own=1").header("Cache-Control", "no-store");
            routes(pool, options, (context, tx) -> Future.succeededFuture(response))
                    .accept(router);
        });

        Reply first = await(customer.post("k"));
        Reply second = await(customer.post("k"));

        assertThat(first.headers().getAll("Set-Cookie")).containsExactly("early=1", "own=1");
        assertThat(second.headers().getAll("Set-Cookie")).containsExactly("early=1");
        assertThat(second.headers().getAll("Trace")).containsExactly("t2");
        assertThat(second.headers().getAll("Cache-Control")).containsExactly("no-store");
    }

    @ParameterizedTest
    @EnumSource(names = {"HTTP_1_1", "HTTP_2"})
    @DisplayName("R7: a large body is 413 before its end, a large response is 500, and a multipart body is 415")
    void limitsBodies(HttpVersion version) {
        IdempotencyOptions small = options.maxRequestBody(100).maxResponseBody(10);
        Customer customer = serve(version, routes(pool, small, this::pay));

        await(customer.post("k".repeat(101))).assertProblem(413, "at most 100 bytes");
        await(customer.post("k".repeat(100))).assertProblem(500, "at most 10 bytes");
        String parts = "--b\r\nContent-Disposition: form-data; name=\"n\"\r\n\r\n1\r\n--b--\r\n";
        await(customer.send(POST, "/", parts, KEY, "k", "Content-Type", "multipart/form-data; boundary=b"))
                .assertProblem(415, "multipart");
        HttpClientRequest endless = await(customer.open(POST, "/")).setChunked(true);
        Future<Reply> early = Customer.replyTo(endless);
        endless.putHeader(KEY, "k").write("x".repeat(101));
        await(early).assertProblem(413, "at most 100 bytes");

        assertThat(List.of(payments(), keys())).containsOnly(0L);
    }

    @Test
    @DisplayName("R7: a route needs a BodyHandler, and a higher limit of that handler does not apply")
    void needsTheBody() {
        Customer customer = serve(HTTP_1_1, router -> {
            router.post("/payments").handler(BodyHandler.create(false));
            router.post()
                    .handler(VertxIdempotency.create(vertx, pool, options.maxRequestBody(1))
                            .handler(this::pay));
        });

        await(customer.send(POST, "/bare", "1", KEY, "k")).assertProblem(500, "needs a BodyHandler");
        await(customer.post("kk")).assertProblem(413, "at most 1 bytes");
        assertThat(await(customer.post("k")).status()).isEqualTo(201);
    }

    @ParameterizedTest
    @EnumSource(names = {"HTTP_1_1", "HTTP_2"})
    @DisplayName("R1: work that uses the response itself rolls back, and its client sees no success")
    void detectsWorkThatAnswers(HttpVersion version) {
        Customer customer = serve(
                version,
                routes(
                        pool,
                        options,
                        (context, transaction) -> pay(context, transaction).map(paid -> {
                            switch (context.body().asString()) {
                                case "ends" ->
                                    context.response().setStatusCode(201).end();
                                case "streams" ->
                                    context.response().setChunked(true).write("begun");
                                case "fails" -> context.fail(404);
                                case "header" -> context.response().putHeader("Location", "/lost");
                                default -> {
                                    return null;
                                }
                            }
                            return paid;
                        })));

        assertThat(await(customer.post("ends")).status()).isEqualTo(500);
        assertThat(await(customer.post("fails")).status()).isEqualTo(404);
        await(customer.post("null")).assertProblem(500, "returned null");
        Reply header = await(customer.post("header"));
        header.assertProblem(500, "must set its headers");
        assertThat(header.headers().contains("Location")).isFalse();
        assertThat(await(customer.post("streams").map("complete").otherwise("reset")))
                .isEqualTo("reset");

        Customer sound = serve(this::pay);
        assertThat(List.of("ends", "streams", "fails", "header", "null"))
                .noneMatch(key -> await(sound.retrying(() -> sound.post(key))).isReplayed());
        assertThat(payments()).isEqualTo(5);
    }

    @ParameterizedTest
    @EnumSource(names = {"HTTP_1_1", "HTTP_2"})
    @DisplayName("R8: the work of a client that disconnects commits, and the retry gets its response")
    void outlivesTheClient(HttpVersion version) {
        Promise<Void> begun = Promise.promise();
        Customer customer = serve(version, routes(pool, options, (context, transaction) -> {
            Promise<Void> gone = Promise.promise();
            context.response().closeHandler(gone::tryComplete);
            begun.complete();
            return gone.future().compose(now -> pay(context, transaction));
        }));
        HttpClientRequest request = await(customer.open(POST, "/payments"));
        request.putHeader(KEY, "k").end("k");
        await(begun.future());

        await(request.connection().close());

        Reply retry = await(customer.retrying(() -> customer.post("k")));
        assertThat(retry.status()).isEqualTo(201);
        assertThat(retry.isReplayed()).isTrue();
        assertThat(payments()).isOne();
    }

    @Test
    @DisplayName("R9: the sweep goes on after a failure, and stops on close and with its verticle")
    void stopsTheSweep() {
        IdempotencyOptions often = options.sweepInterval(Duration.ofMillis(20));
        AtomicInteger closed = new AtomicInteger();
        AtomicInteger undeployed = new AtomicInteger();
        AtomicInteger running = new AtomicInteger();
        VertxIdempotency instance = VertxIdempotency.create(vertx, failing(closed), often);
        String verticle = await(vertx.deployVerticle(
                context -> Future.succeededFuture(VertxIdempotency.create(vertx, failing(undeployed), often))));
        waitUntil(() -> closed.get() > 1 && undeployed.get() > 1);

        instance.close();
        await(vertx.undeploy(verticle));

        int atTheStop = closed.get() + undeployed.get();
        VertxIdempotency.create(vertx, failing(running), often);
        waitUntil(() -> running.get() > 6);
        assertThat(closed.get() + undeployed.get())
                .isBetween(atTheStop, atTheStop + 2); // a sweep of each instance may have just begun
    }

    /** Returns a pool that counts the requests for a connection, and has none. */
    private Pool failing(AtomicInteger requests) {
        return (Pool) Proxy.newProxyInstance(
                getClass().getClassLoader(), new Class<?>[] {Pool.class}, (proxy, method, arguments) -> {
                    requests.incrementAndGet();
                    return Future.failedFuture("no connection");
                });
    }

    @Test
    @DisplayName("A response that the server could not send cannot be built")
    void validatesTheResponse() {
        IdempotentResponse ok = IdempotentResponse.of(200).header("Empty", "");

        assertThatIllegalArgumentException().isThrownBy(() -> IdempotentResponse.of(101));
        for (String name : List.of("", "a b", ":status", "content-LENGTH")) {
            assertThatIllegalArgumentException().isThrownBy(() -> ok.header(name, "1"));
        }
        for (String value : List.of("a\r\nb: c", "a\n", " a", "a ", "\u20ac")) {
            assertThatIllegalArgumentException().isThrownBy(() -> ok.header("Name", value));
        }
    }
}
