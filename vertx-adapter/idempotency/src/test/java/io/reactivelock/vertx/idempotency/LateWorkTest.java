package io.reactivelock.vertx.idempotency;

import static io.reactivelock.vertx.idempotency.Shop.await;
import static io.vertx.core.http.HttpMethod.POST;
import static org.assertj.core.api.Assertions.assertThat;

import io.reactivelock.testservers.PostgresExtension;
import io.reactivelock.vertx.idempotency.Customer.Reply;
import io.vertx.core.DeploymentOptions;
import io.vertx.core.Future;
import io.vertx.core.ThreadingModel;
import io.vertx.core.Vertx;
import io.vertx.core.http.HttpVersion;
import io.vertx.core.internal.ContextInternal;
import io.vertx.ext.web.handler.TimeoutHandler;
import io.vertx.sqlclient.Pool;
import io.vertx.sqlclient.SqlConnection;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Work that returns its response after its time limit, after its request has ended, or after a failed statement. */
@Tag("full")
class LateWorkTest extends ServedShop {
    @RegisterExtension
    static final PostgresExtension POSTGRES = new PostgresExtension();

    private static Shop shared;

    LateWorkTest() {
        super(shared);
    }

    @BeforeAll
    static void createTables() {
        shared = Shop.on(POSTGRES.server());
    }

    @Test
    @DisplayName("R8: the time limit also covers work that waits before it returns, with and without a key")
    void limitsWorkThatWaits() {
        IdempotentWork waiting = (context, transaction) -> {
            // the timer of the limit is on the same event loop, so it fires first
            ((ContextInternal) Vertx.currentContext())
                    .nettyEventLoop()
                    .schedule(() -> {}, 100, TimeUnit.MILLISECONDS)
                    .syncUninterruptibly();
            return Future.succeededFuture(IdempotentResponse.of(201));
        };
        Customer customer = serve(
                HttpVersion.HTTP_1_1,
                new DeploymentOptions().setThreadingModel(ThreadingModel.WORKER),
                routes(pool, options.timeLimit(Duration.ofMillis(50)), waiting));

        await(customer.post("k")).assertProblem(503, "within 50ms");
        assertThat(await(customer.send(POST, "/", "")).status()).isEqualTo(503);
    }

    @Test
    @DisplayName("A request that another handler has answered during its wait for a connection starts no work")
    void skipsAnAnsweredRequest() {
        Pool only = shop.pool(vertx, 1);
        SqlConnection taken = await(only.getConnection());
        AtomicInteger runs = new AtomicInteger();
        Customer customer = serve(HttpVersion.HTTP_1_1, router -> {
            router.route().handler(TimeoutHandler.create(100));
            routes(only, options, (context, tx) -> pay(context, tx).onComplete(paid -> runs.incrementAndGet()))
                    .accept(router);
        });

        assertThat(await(customer.post("k")).status()).isEqualTo(503);
        await(taken.close());

        assertThat(Shop.count(only, "payment WHERE sale = '" + sale + "'")).isZero(); // queues behind the request
        assertThat(runs).hasValue(0);
    }

    @Test
    @DisplayName("A 4xx for a failed statement reaches the client, with and without a key")
    void answersAfterAFailedStatement() {
        IdempotentResponse conflict = IdempotentResponse.json(409, "taken").header("content-type", "text/plain");
        Customer customer = serve((context, transaction) ->
                transaction.query("SELECT 1 / 0").execute().otherwiseEmpty().map(conflict));

        for (Reply reply : List.of(await(customer.post("k")), await(customer.send(POST, "/", "")))) {
            assertThat(reply.status()).isEqualTo(409);
            assertThat(reply.headers().getAll("Content-Type")).containsExactly("text/plain");
        }
    }
}
