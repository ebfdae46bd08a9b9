package io.reactivelock.vertx.idempotency;

import static io.reactivelock.Waiting.PATIENCE;
import static io.reactivelock.Waiting.waitUntil;
import static io.reactivelock.vertx.idempotency.Shop.await;
import static org.assertj.core.api.Assertions.assertThat;

import io.reactivelock.shared.internal.Texts;
import io.reactivelock.testservers.TcpFaults.Cut;
import io.reactivelock.testservers.TcpProxy;
import io.reactivelock.vertx.idempotency.Customer.Reply;
import io.vertx.core.Context;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.Vertx;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.http.HttpMethod;
import io.vertx.core.http.HttpVersion;
import io.vertx.ext.web.handler.BodyHandler;
import io.vertx.sqlclient.Pool;
import io.vertx.sqlclient.SqlConnection;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.LongConsumer;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** The rules that depend on the database. */
abstract class TransactionContract extends ServedShop {
    TransactionContract(Shop shop) {
        super(shop);
    }

    @Test
    @DisplayName("R2: a repeated request gets the stored status, headers and bytes, up to the longest body")
    void replaysTheStoredResponse() {
        byte[] bytes = new byte[options.maxResponseBody()];
        new Random(1).nextBytes(bytes);
        Customer customer = serve((context, transaction) -> pay(context, transaction)
                .map(paid -> paid.header("Link", "a").header("Link", "\u00e4").body(Buffer.buffer(bytes))));

        Reply first = await(customer.post("k"));
        Reply second = await(customer.post("k"));

        assertThat(List.of(first, second)).allSatisfy(reply -> {
            assertThat(reply.status()).isEqualTo(201);
            assertThat(reply.headers().getAll("Link")).containsExactly("a", "\u00e4");
            assertThat(reply.body().getBytes()).isEqualTo(bytes);
        });
        assertThat(second.headers().get("Location")).isEqualTo(first.headers().get("Location"));
        assertThat(List.of(first.isReplayed(), second.isReplayed())).containsExactly(false, true);
        assertThat(payments()).isOne();
    }

    @Test
    @DisplayName("R3: a repeat gets 409 while the first request runs, and the stored response afterwards")
    void reportsARunningRequest() {
        Promise<Void> begun = Promise.promise();
        Promise<Void> mayEnd = Promise.promise();
        Customer customer = serve((context, transaction) -> {
            begun.complete();
            return mayEnd.future().compose(now -> pay(context, transaction));
        });
        Future<Reply> first = customer.post("k");
        await(begun.future());

        await(customer.post("k")).assertProblem(409, "still running");
        mayEnd.complete();

        assertThat(await(first).body()).isEqualTo(await(customer.post("k")).body());
        assertThat(payments()).isOne();
    }

    @Test
    @DisplayName("R1: work cannot commit by itself")
    void refusesACommit() {
        Customer customer = serve((context, transaction) -> pay(context, transaction)
                .compose(paid -> transaction.query("COMMIT").execute().map(paid)));

        assertThat(await(customer.post("k")).status()).isEqualTo(500);
        assertThat(List.of(payments(), keys())).containsOnly(0L);
    }

    @Test
    @DisplayName("R8: the time limit rolls back, and the late work can write nothing")
    void limitsTheTime() {
        AtomicReference<SqlConnection> kept = new AtomicReference<>();
        IdempotentWork endless = (context, transaction) -> {
            kept.set(transaction);
            return pay(context, transaction)
                    .compose(paid -> Promise.<IdempotentResponse>promise().future());
        };

        // The limit also covers the steps before the work, so a slower machine needs a longer limit to reach the work.
        // If the JVM stalls, the database can also terminate the idle session before the timer fires.
        Duration limit = Duration.ofMillis(100);
        Reply reply;
        do {
            kept.set(null);
            limit = limit.multipliedBy(2);
            reply = await(serve(pool, options.timeLimit(limit), endless).post("k"));
        } while ((kept.get() == null || reply.body().toString().contains("not available"))
                && limit.compareTo(PATIENCE) < 0);

        reply.assertProblem(503, "within " + Texts.duration(limit));

        assertThat(await(Shop.pay(kept.get(), sale).map("written").otherwise("rejected")))
                .isEqualTo("rejected");
        Customer customer = serve(this::pay);
        assertThat(await(customer.retrying(() -> customer.post("k"))).isReplayed())
                .isFalse();
        assertThat(payments()).isOne();
    }

    @Test
    @DisplayName("R9: the sweep deletes an expired key, and no key of another consumer")
    void sweepsOnlyItsOwnExpiredKeys() {
        Customer other = serve(pool, options.consumer("other " + sale), this::pay);
        await(other.post("k"));
        Customer customer =
                serve(pool, options.expiry(Duration.ofSeconds(1)).sweepInterval(Duration.ofMillis(100)), this::pay);
        assertThat(await(customer.post("k")).isReplayed()).isFalse();

        waitUntil(() -> keys() == 0);

        assertThat(await(customer.post("k")).isReplayed()).isFalse();
        assertThat(await(other.post("k")).isReplayed()).isTrue();
    }

    @Test
    @DisplayName("The work and the response stay on the request's context, although the work ends on another thread")
    void keepsTheContext() {
        List<Context> seen = new CopyOnWriteArrayList<>();
        Promise<IdempotentResponse> elsewhere = Promise.promise();
        Customer customer = serve(HttpVersion.HTTP_1_1, router -> {
            router.route().handler(BodyHandler.create(false)).handler(context -> {
                seen.add(Vertx.currentContext());
                context.addHeadersEndHandler(nothing -> seen.add(Vertx.currentContext()));
                context.next();
            });
            router.route().handler(VertxIdempotency.create(vertx, pool, options).handler((context, transaction) -> {
                seen.add(Vertx.currentContext());
                return elsewhere.future();
            }));
        });
        assertThat(payments()).isZero(); // opens the connection on another context

        Future<Reply> reply = customer.post("k");
        waitUntil(() -> seen.size() == 2);
        elsewhere.complete(IdempotentResponse.of(204));

        assertThat(await(reply).status()).isEqualTo(204);
        assertThat(seen).hasSize(3).allSatisfy(one -> assertThat(one).isSameAs(seen.get(0)));
    }

    @Test
    @DisplayName("R3: an unreachable database is 503")
    void reportsAnUnreachableDatabase() {
        try (TcpProxy proxy = shop.proxy()) {
            Customer customer = serve(shop.through(proxy).pool(vertx, 1), options, this::pay);
            proxy.refuse();
            await(customer.post("k")).assertProblem(503, "not available");

            proxy.heal();
            assertThat(await(customer.post("k")).status()).isEqualTo(201);
        }
    }

    @Test
    @DisplayName("R3: a connection that breaks under the work's own statement is 503")
    void reportsALossInTheWork() {
        try (TcpProxy proxy = shop.proxy()) {
            Customer customer = serve(shop.through(proxy).pool(vertx, 1), options, (context, transaction) -> {
                proxy.cutAfterRequestBytes(1, Cut.FIN);
                return pay(context, transaction);
            });

            await(customer.post("k")).assertProblem(503, "not available");
        }
    }

    @Test
    @DisplayName("R1: a connection that is cut at any step, even before the commit's reply, pays once")
    void survivesCuts() {
        cutEvery(6);
    }

    @Test
    @Tag("nightly")
    @DisplayName("R1: a connection that is cut at every 20th request byte or every 5th reply byte pays once")
    void survivesDenseCuts() {
        cutEvery(1);
    }

    /** Cuts requests and replies at positions from the end of a warm exchange to its start. */
    private void cutEvery(int spacing) {
        try (TcpProxy proxy = shop.proxy()) {
            Customer customer = serve(
                    shop.through(proxy).pool(vertx, 1),
                    options,
                    (context, transaction) ->
                            Shop.pay(transaction, context.body().asString()));
            await(customer.post(Shop.unique()));
            long requests = proxy.requestBytes();
            long replies = proxy.replyBytes();
            await(customer.post(Shop.unique()));
            requests = proxy.requestBytes() - requests;
            replies = proxy.replyBytes() - replies;

            Set<String> outcomes = new TreeSet<>();
            for (long at = requests - 1; at > 0; at -= 20L * spacing) {
                outcomes.add(cut(customer, proxy, at, bytes -> proxy.cutAfterRequestBytes(bytes, Cut.FIN)));
            }
            // the reply to the commit is among the last 22 bytes
            for (long at = replies - 15; at > 0; at -= 5L * spacing) {
                outcomes.add(cut(customer, proxy, at, bytes -> proxy.cutAfterReplyBytes(bytes, Cut.FIN)));
            }

            assertThat(outcomes).contains("503, then ran", "503, then replayed");
        }
    }

    private String cut(Customer customer, TcpProxy proxy, long at, LongConsumer fault) {
        String key = Shop.unique();
        String rows = "payment WHERE sale = '" + key + "'";
        await(customer.retrying(() -> customer.post(Shop.unique()))); // prepares the statements of a new connection
        fault.accept(at);
        Reply first = await(customer.post(key));
        proxy.heal();
        Reply last = await(customer.retrying(() -> customer.post(key)));

        assertThat(last.status()).isEqualTo(201);
        assertThat(Shop.count(pool, rows)).isOne();
        assertThat(Shop.count(
                        pool,
                        rows + " AND receipt = '" + last.body().toJsonObject().getString("receipt") + "'"))
                .isOne();
        if (first.status() == 201) {
            assertThat(first.body()).isEqualTo(last.body());
        } else {
            first.assertProblem(503, last.isReplayed() ? "may have taken effect" : "Retry with the same key");
        }
        return first.status() + ", then " + (last.isReplayed() ? "replayed" : "ran");
    }

    @Test
    @DisplayName("R1: 200 requests with 20 keys on two instances run each operation once, with equal responses")
    void runsEachOperationOnce() {
        AtomicInteger runs = new AtomicInteger();
        IdempotentWork work = (context, transaction) -> {
            runs.incrementAndGet();
            return vertx.timer(20).compose(later -> pay(context, transaction));
        };

        Map<Integer, Set<String>> responses =
                storm(List.of(serve(pool, options, work), serve(shop.pool(vertx, 4), options, work)));

        assertThat(responses.values())
                .hasSize(20)
                .allSatisfy(ofKey -> assertThat(ofKey).hasSize(1));
        assertThat(runs).hasValue(20);
        assertThat(payments()).isEqualTo(20);
    }

    @Test
    @DisplayName("The same requests pay 200 times without the handler")
    void controlPaysEachTime() {
        List<Customer> instances = new ArrayList<>();
        for (Pool each : List.of(pool, shop.pool(vertx, 4))) {
            instances.add(serve(
                    HttpVersion.HTTP_1_1,
                    router -> router.route()
                            .handler(context -> Shop.pay(each, sale)
                                    .onFailure(context::fail)
                                    .onSuccess(paid -> Exchange.send(context, paid.response())))));
        }

        assertThat(storm(instances).values())
                .allSatisfy(ofKey -> assertThat(ofKey).hasSize(10));
        assertThat(payments()).isEqualTo(200);
    }

    /** Returns the different final responses of each key. The ten requests of a key start together. */
    private static Map<Integer, Set<String>> storm(List<Customer> instances) {
        List<Future<Reply>> replies = IntStream.range(0, 200)
                .mapToObj(i -> instances
                        .get(i % 2)
                        .retrying(() -> instances
                                .get(i % 2)
                                .send(HttpMethod.POST, "/payments", "{}", "Idempotency-Key", "key-" + i / 10)))
                .toList();
        return IntStream.range(0, 200)
                .boxed()
                .collect(Collectors.groupingBy(
                        i -> i / 10, Collectors.mapping(i -> text(await(replies.get(i))), Collectors.toSet())));
    }

    private static String text(Reply reply) {
        assertThat(reply.status()).as(reply.body().toString()).isEqualTo(201);
        return reply.headers().get("Location") + reply.headers().get("Content-Type") + reply.body();
    }
}
