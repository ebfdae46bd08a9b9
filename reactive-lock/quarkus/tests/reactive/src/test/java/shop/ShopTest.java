package shop;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.quarkus.hibernate.reactive.panache.Panache;
import io.quarkus.reactive.datasource.ReactiveDataSource;
import io.quarkus.test.TestReactiveTransaction;
import io.quarkus.test.common.QuarkusTestResource;
import io.quarkus.test.common.http.TestHTTPResource;
import io.quarkus.test.junit.QuarkusTest;
import io.quarkus.test.vertx.RunOnVertxContext;
import io.quarkus.test.vertx.UniAsserter;
import io.quarkus.vertx.VertxContextSupport;
import io.reactivelock.FencingToken;
import io.reactivelock.Holder;
import io.reactivelock.LockClient;
import io.reactivelock.LockRequest;
import io.reactivelock.fencing.mutiny.MutinyFencingGuard;
import io.reactivelock.quarkustests.ShopServers;
import io.smallrye.mutiny.Uni;
import io.vertx.core.Context;
import io.vertx.core.Vertx;
import io.vertx.mutiny.sqlclient.Pool;
import jakarta.inject.Inject;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.IntFunction;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import reactor.core.publisher.Mono;

/** The annotation on Hibernate Reactive and Panache, inside Quarkus and over HTTP. */
@QuarkusTest
@QuarkusTestResource(ShopServers.class)
class ShopTest {
    private static final Duration TIMEOUT = Duration.ofMinutes(2);

    /** Five times the size of the pool. */
    private static final int BURST = 20;

    private final HttpClient client =
            HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();

    @TestHTTPResource("/")
    URI root;

    @Inject
    Pool pool;

    @Inject
    SaleResource shop;

    @Inject
    LockClient locks;

    @Inject
    MutinyFencingGuard guard;

    @Inject
    Reports reports;

    @Inject
    DirectWrites direct;

    @Inject
    @ReactiveDataSource("ledger")
    Pool ledger;

    @Test
    void nestedCallsUnderTwoLocksDoNotDeadlock() {
        add("left");
        add("right");

        assertThat(burst(i -> i % 2 == 0 ? "/orders/pair/left/right" : "/orders/pair/right/left"))
                .containsOnly(200);
        assertThat(List.of(sold("left"), sold("right"))).containsOnly(BURST);
    }

    /** Each waiter keeps a connection of the pool. */
    @Test
    void aLockJoinsATransactionWithoutEntities() {
        add("loquat");

        assertThat(burst(i -> "/orders/joined/loquat")).containsOnly(200);
        assertThat(sold("loquat")).isEqualTo(2 * BURST);
    }

    @Test
    void aJoinedLockLastsUntilTheRollbackOfItsCaller() {
        add("sloe");
        Uni<Boolean> isFree = Uni.createFrom()
                .completionStage(() -> locks.tryWithLock(LockRequest.of("item:sloe"), lease -> Mono.just(true))
                        .hasElement()
                        .toFuture());

        assertThatThrownBy(() -> VertxContextSupport.subscribeAndAwait(() -> Panache.withTransaction(
                        () -> shop.sell("sloe").call(Panache::flush).chain(() -> onContext(isFree)).invoke(free -> {
                            throw new IllegalStateException("declined, and the lock is free: " + free);
                        }))))
                .hasMessage("declined, and the lock is free: false");
        assertThat(post("/sell/sloe").join().body()).isEqualTo("1");
    }

    @Test
    void aTakeoverAfterAJoinedMethodFailsItsCallersCommit() {
        add("haw");
        FencingToken later = new FencingToken(Long.MAX_VALUE / 2, new Holder(1, 1));

        assertThatThrownBy(() -> VertxContextSupport.subscribeAndAwait(() -> Panache.withTransaction(
                        () -> shop.sell("haw").call(() -> guard.advance("item:haw", later)))))
                .isNotNull();
        assertThat(sold("haw")).isZero();
    }

    @Test
    void onlyTheSessionWritesUnderAJoinedLock() throws Throwable {
        add("yuzu");
        Supplier<Uni<?>> write = direct.prepare(DirectWrites.Way.QUERY, "yuzu");

        assertThatThrownBy(() -> VertxContextSupport.subscribeAndAwait(
                        () -> Panache.withTransaction(() -> direct.locked("yuzu", write))))
                .hasMessageContaining("began before the lock");
        VertxContextSupport.subscribeAndAwait(() -> Panache.withTransaction(
                () -> direct.locked("yuzu", () -> number("SELECT 1")).chain(write::get)));

        assertThat(sold("yuzu")).isOne();
    }

    @Test
    void nestedCallRollsBackWithItsCaller() {
        add("pear");

        assertThat(post("/orders/declined/pear").join().statusCode()).isEqualTo(402);
        assertThat(post("/sell/pear").join().body()).isEqualTo("1");
    }

    @Test
    void unfencedMethodsNestToo() {
        add("lime");

        assertThat(burst(i -> "/orders/unfenced/lime")).containsOnly(200);
        assertThat(sold("lime")).isEqualTo(BURST);
    }

    @Test
    void queryInItsOwnSessionDoesNotDeadlockThePool() {
        add("kiwi");

        assertThat(burst(i -> "/orders/closed-session/kiwi")).containsOnly(200);
        assertThat(sold("kiwi")).isEqualTo(BURST);
    }

    @ParameterizedTest
    @CsvSource({"open-session, Panache.withSession", "in-transaction, take the lock first"})
    void rejectsAMistakeAndNamesTheFix(String mistake, String fix) {
        add(mistake);

        assertThat(post("/orders/" + mistake + "/" + mistake).join().body()).contains("IllegalStateException", fix);
        assertThat(sold(mistake)).isZero();
    }

    @ParameterizedTest
    @EnumSource(DirectWrites.Way.class)
    void aWriteBesideTheSessionCommitsOrRollsBackWithTheMethod(DirectWrites.Way way) throws Throwable {
        String sku = way.name();
        add(sku);
        Supplier<Uni<?>> write = direct.prepare(way, sku);

        VertxContextSupport.subscribeAndAwait(() -> direct.locked(sku, write));
        assertThatThrownBy(() -> VertxContextSupport.subscribeAndAwait(() -> direct.locked(
                        sku, () -> write.get().onItem().failWith(() -> new IllegalStateException("declined")))))
                .hasMessageContaining("declined");
        assertThat(sold(sku)).isEqualTo(1);

        VertxContextSupport.subscribeAndAwait(() -> write.get().replaceWithVoid());
        assertThat(sold(sku)).isEqualTo(2);
    }

    /** The second statement starts on a root context, as in an observer of the startup. */
    @Test
    void chainsUnlockedStatementsOutsideARequest() {
        add("date");
        String update = "UPDATE item SET sold = sold + 1 WHERE sku = 'date'";

        await(pool.query(update).execute().chain(() -> pool.query(update).execute()));

        assertThat(sold("date")).isEqualTo(2);
    }

    @Test
    void answersAKeyThatCannotBeALockNameWith400() {
        assertThat(post("/sell/" + "x".repeat(2_000)).join().statusCode()).isEqualTo(400);
    }

    @Test
    void failsIfATransactionInsideTheMethodHasRolledBack() {
        add("plum");
        Supplier<Uni<?>> recovering = () -> pool.withTransaction(connection -> connection
                        .query("UPDATE item SET sold = 1 WHERE sku = 'plum'")
                        .execute()
                        .onItem()
                        .failWith(() -> new IllegalStateException("declined")))
                .onFailure()
                .recoverWithNull();

        assertThatThrownBy(() -> VertxContextSupport.subscribeAndAwait(() -> direct.locked("plum", recovering)))
                .hasMessageContaining("has not committed");
        assertThat(sold("plum")).isZero();
    }

    @Test
    void acceptsAConnectionOnlyFromInsideAFencedTransaction() throws Throwable {
        add("medlar");
        Supplier<Uni<Void>> passing = () -> pool.withTransaction(connection -> direct.sellOn(connection, "medlar"));

        assertThatThrownBy(() -> VertxContextSupport.subscribeAndAwait(passing))
                .hasMessageContaining("was given a connection from before its lock");
        VertxContextSupport.subscribeAndAwait(() -> direct.locked(
                "medlar", () -> pool.getConnection().chain(connection -> direct.sellOn(connection, "medlar"))));
        VertxContextSupport.subscribeAndAwait(() -> direct.sellOn(pool, "medlar"));

        assertThat(sold("medlar")).isEqualTo(2);
    }

    @Test
    void anotherDatasourceServesOnlyTheReadsOfAHolder() throws Throwable {
        add("fig");
        String update = "UPDATE item SET sold = sold + 1 WHERE sku = 'fig'";
        List<Supplier<Uni<?>>> writes = List.of(
                () -> ledger.query(update).execute(),
                () -> ledger.withTransaction(
                        connection -> connection.preparedQuery(update).execute()));

        VertxContextSupport.subscribeAndAwait(
                () -> direct.locked("fig", () -> ledger.query("SELECT 1").execute()));
        for (Supplier<Uni<?>> write : writes) {
            assertThatThrownBy(() -> VertxContextSupport.subscribeAndAwait(() -> direct.locked("fig", write)))
                    .hasMessageContainingAll("'ledger'", "reactive-lock.fencing.exclude");
            await(write.get());
        }

        assertThat(sold("fig")).isEqualTo(writes.size());
    }

    @Test
    @RunOnVertxContext
    @TestReactiveTransaction
    void joinsATestTransaction(UniAsserter asserter) {
        Item item = new Item();
        item.sku = "fixture";

        asserter.execute(() -> item.persistAndFlush());
        asserter.assertEquals(() -> shop.sell("fixture").call(Panache::flush), 1);
        asserter.assertEquals(() -> number("SELECT count(*) FROM item WHERE sku = 'fixture'"), 0);
    }

    @Test
    void jobRunsOncePerPeriod() throws Throwable {
        reports.triggered.get(TIMEOUT.toSeconds(), TimeUnit.SECONDS);
        Uni<Integer> runs = number("SELECT count(*) FROM receipt WHERE sku = 'report'");
        assertThat(await(runs)).isEqualTo(1);

        VertxContextSupport.subscribeAndAwait(reports::report);

        assertThat(await(runs)).isEqualTo(1);
    }

    private List<Integer> burst(IntFunction<String> path) {
        var responses = IntStream.range(0, BURST).mapToObj(path).map(this::post).toList();
        return responses.stream().map(response -> response.join().statusCode()).toList();
    }

    private CompletableFuture<HttpResponse<String>> post(String path) {
        HttpRequest request = HttpRequest.newBuilder(root.resolve(path))
                .timeout(TIMEOUT)
                .POST(HttpRequest.BodyPublishers.noBody())
                .build();
        return client.sendAsync(request, HttpResponse.BodyHandlers.ofString());
    }

    private static <T> Uni<T> onContext(Uni<T> call) {
        Context context = Vertx.currentContext();
        return call.emitOn(task -> context.runOnContext(_ -> task.run()));
    }

    private void add(String sku) {
        await(pool.query("INSERT INTO item (sku, sold) VALUES ('" + sku + "', 0)")
                .execute());
    }

    private int sold(String sku) {
        return await(number("SELECT sold FROM item WHERE sku = '" + sku + "'"));
    }

    private Uni<Integer> number(String sql) {
        return pool.query(sql).execute().map(rows -> rows.iterator().next().getInteger(0));
    }

    private static <T> T await(Uni<T> call) {
        return call.await().atMost(TIMEOUT);
    }
}
