package io.reactivelock.vertx.idempotency;

import static io.reactivelock.Waiting.PATIENCE;
import static io.reactivelock.Waiting.waitUntil;
import static io.reactivelock.vertx.idempotency.Shop.await;
import static io.vertx.core.http.HttpMethod.POST;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.DynamicTest.dynamicTest;

import io.reactivelock.fencing.FencingGuardObserver;
import io.reactivelock.fencing.FencingGuardObserver.RequestOutcome;
import io.reactivelock.testservers.PostgresExtension;
import io.reactivelock.vertx.idempotency.Customer.Reply;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.http.Cookie;
import io.vertx.core.http.HttpClientRequest;
import io.vertx.core.http.HttpVersion;
import io.vertx.ext.web.handler.HttpException;
import io.vertx.sqlclient.DatabaseException;
import java.time.Duration;
import java.util.List;
import java.util.TreeSet;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestFactory;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Work with and without a key, and the limits for requests with a key, on PostgreSQL. */
@Tag("full")
class WithAndWithoutKeyTest extends ServedShop {
    private static final String KEY = "Idempotency-Key";

    @RegisterExtension
    static final PostgresExtension POSTGRES = new PostgresExtension();

    private static Shop shared;

    WithAndWithoutKeyTest() {
        super(shared);
    }

    @BeforeAll
    static void createTables() {
        shared = new Shop(Shop.on(POSTGRES.server()).uri() + "&default_transaction_isolation=serializable");
    }

    /** Each row has the status, the body of a success, the headers, and the number of payments. */
    @TestFactory
    @Execution(ExecutionMode.SAME_THREAD)
    @DisplayName("R12: the key changes no outcome")
    Stream<DynamicTest> theKeyChangesNoOutcome() {
        await(pool.query("CREATE TABLE seat (id text UNIQUE DEFERRABLE INITIALLY DEFERRED)")
                .execute());
        IdempotentResponse paid = IdempotentResponse.json(200, "paid").header("Set-Cookie", "a=1");
        IdempotentResponse no = IdempotentResponse.of(409).header("Set-Cookie", "a=1");
        return Stream.of(
                same("a success", "200 \"paid\" [a=1, early=1, jar=1] 1", sql("SELECT 1", paid)),
                same("a 4xx", "409  [a=1, early=1, jar=1] 1", sql("SELECT 1", no)),
                same("a request for a retry", "409  [early=1] 0", sql("SELECT 1", no.header("Retry-After", "1"))),
                same("a 5xx", "502  [early=1] 0", sql("SELECT 1", IdempotentResponse.of(502))),
                same("a 4xx after a failed statement", "409  [early=1] 0", sql("SELECT 1 / 0", no)),
                same("a success after a failed statement", "500  [early=1] 0", sql("SELECT 1 / 0", paid)),
                same("a commit in SQL", "500  [early=1] 0", sql("COMMIT", paid)),
                same("a deferred constraint", "422  [early=1] 0", sql("INSERT INTO seat VALUES ('a'), ('a')", paid)),
                same("an exception", "404  [early=1] 0", (context, tx) -> Future.failedFuture(new HttpException(404))),
                same(
                        "a transaction of its own",
                        "500  [early=1] 0",
                        (context, tx) -> tx.begin().compose(own -> own.commit().map(paid))),
                same(
                        "the database's level",
                        "200 \"serializable\" [early=1, jar=1] 1",
                        (context, tx) -> tx.query("SHOW transaction_isolation")
                                .execute()
                                .map(rows -> IdempotentResponse.json(
                                        200, rows.iterator().next().getString(0)))));
    }

    /** Returns work that ignores the outcome of its statement. */
    private static IdempotentWork sql(String statement, IdempotentResponse response) {
        return (context, tx) -> Future.succeededFuture()
                .compose(now -> tx.query(statement).execute())
                .otherwiseEmpty()
                .map(response);
    }

    private DynamicTest same(String name, String outcome, IdempotentWork afterPayment) {
        return dynamicTest(name, () -> {
            Customer customer = serve(HttpVersion.HTTP_1_1, router -> {
                router.route().handler(context -> {
                    context.response().addCookie(Cookie.cookie("early", "1"));
                    context.next();
                });
                routes(pool, options, (context, tx) -> {
                            context.response().addCookie(Cookie.cookie("jar", "1"));
                            return pay(context, tx).compose(done -> afterPayment.run(context, tx));
                        })
                        .accept(router);
                router.route()
                        .failureHandler(context -> context.response()
                                .setStatusCode(
                                        context.failure() instanceof DatabaseException ? 422 : context.statusCode())
                                .end());
            });

            assertThat(List.of(
                            outcome(() -> customer.send(POST, "/", "")), outcome(() -> customer.post(Shop.unique()))))
                    .as(name)
                    .containsOnly(outcome);
        });
    }

    private String outcome(Supplier<Future<Reply>> request) {
        long before = payments();
        Reply reply = await(request.get());
        return reply.status() + " " + (reply.status() == 200 ? reply.body() : "") + " "
                + new TreeSet<>(reply.headers().getAll("Set-Cookie")) + " " + (payments() - before);
    }

    @Test
    @DisplayName(
            "R12: at SERIALIZABLE, requests with different keys do not conflict, and a waiting repeat gets the replay")
    void addsNoConflict() {
        await(pool.query("ANALYZE fencing_guard_operation").execute()); // a small table is read whole
        Promise<Void> mayEnd = Promise.promise();
        AtomicInteger runs = new AtomicInteger();
        Customer customer = serve(shop.pool(vertx, 5), options.maxWait(PATIENCE), (context, tx) -> {
            runs.incrementAndGet();
            return mayEnd.future().compose(now -> pay(context, tx));
        });
        List<Future<Reply>> replies =
                Stream.of("a", "b", "c", "a").map(customer::post).toList();
        waitUntil(() -> runs.get() == 3
                && Shop.count(pool, "pg_stat_activity WHERE wait_event = 'transactionid' AND query LIKE '%guard_once%'")
                        > 0);

        mayEnd.complete();

        assertThat(replies).map(reply -> await(reply).status()).containsOnly(201);
        assertThat(payments()).isEqualTo(3);
    }

    @Test
    @DisplayName("R11: slow work leaves a connection for replays, other work, and its own second connection")
    void leavesAConnection() {
        List<RequestOutcome> outcomes = new CopyOnWriteArrayList<>();
        FencingGuardObserver observer = new FencingGuardObserver() {
            @Override
            public void requestEnded(String consumer, RequestOutcome outcome) {
                outcomes.add(outcome);
            }
        };
        Promise<Void> service = Promise.promise();
        AtomicInteger runs = new AtomicInteger();
        Customer customer = serve(
                pool,
                options.observer(observer),
                (context, tx) -> runs.getAndIncrement() == 0
                        ? pay(context, tx)
                        : service.future().compose(now -> Shop.pay(pool, sale)));
        await(customer.post("done"));
        List<Future<Reply>> slow =
                IntStream.range(0, 8).mapToObj(i -> customer.post("slow" + i)).toList();
        waitUntil(() -> runs.get() > 3);

        assertThat(await(customer.post("done")).isReplayed()).isTrue();
        assertThat(payments()).isOne();
        assertThat(outcomes).containsExactly(RequestOutcome.FIRST_RUN, RequestOutcome.REPLAY);
        service.complete();

        assertThat(slow).map(reply -> await(reply).status()).containsOnly(201);
    }

    @ParameterizedTest
    @EnumSource(names = {"HTTP_1_1", "HTTP_2"})
    @DisplayName("R11: a body that does not fit in memory gets 503 unread, until another upload is abandoned")
    void limitsTheMemory(HttpVersion version) {
        Customer customer = serve(version, routes(pool, options.maxMemory(2 << 20), this::pay));
        HttpClientRequest one = announceLargeBody(customer);
        HttpClientRequest other = announceLargeBody(customer);
        Future<Reply> first = Customer.replyTo(one);
        Future<Reply> second = Customer.replyTo(other);
        List.of(one, other).forEach(request -> request.write("x"));

        await(Future.any(first, second));
        (first.succeeded() ? first : second).result().assertProblem(503, "too many requests");
        List.of(one, other).forEach(HttpClientRequest::reset);

        assertThat(await(customer.retrying(() -> customer.send(POST, "/", "x".repeat(1_000_000), KEY, "k")))
                        .status())
                .isEqualTo(201);
    }

    @ParameterizedTest
    @EnumSource(names = {"HTTP_1_1", "HTTP_2"})
    @DisplayName("R7: a body that never ends gets 408")
    void limitsTheTimeOfABody(HttpVersion version) {
        HttpClientRequest endless =
                announceLargeBody(serve(version, routes(pool, options.timeLimit(Duration.ofMillis(100)), this::pay)));
        Future<Reply> reply = Customer.replyTo(endless);
        endless.write("x");

        await(reply).assertProblem(408, "within 100ms");
    }

    private static HttpClientRequest announceLargeBody(Customer customer) {
        return await(customer.open(POST, "/")).putHeader(KEY, "k").putHeader("Content-Length", "1000000");
    }
}
