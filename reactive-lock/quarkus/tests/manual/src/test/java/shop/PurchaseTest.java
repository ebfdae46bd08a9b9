package shop;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quarkus.test.common.QuarkusTestResource;
import io.quarkus.test.common.http.TestHTTPResource;
import io.quarkus.test.junit.QuarkusTest;
import io.reactivelock.LockClient;
import io.reactivelock.LockRequest;
import io.reactivelock.fencing.mutiny.MutinyFencingGuard;
import io.reactivelock.mutiny.MutinyLease;
import io.reactivelock.mutiny.MutinyLockClient;
import io.reactivelock.quarkustests.ShopServers;
import io.reactivelock.redis.RedisLockBackend;
import io.smallrye.mutiny.Uni;
import io.vertx.mutiny.sqlclient.Pool;
import io.vertx.mutiny.sqlclient.Tuple;
import jakarta.inject.Inject;
import java.net.Socket;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.eclipse.microprofile.config.inject.ConfigProperty;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The application with hand-written beans, inside Quarkus and over HTTP. */
@QuarkusTest
@QuarkusTestResource(ShopServers.class)
class PurchaseTest {
    private static final int UNITS = 30;
    private static final int BUYERS = 41;
    private static final Duration PATIENCE = Duration.ofMinutes(2);

    private final HttpClient client =
            HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();

    @TestHTTPResource("/")
    URI shop;

    @Inject
    Pool pool;

    @Inject
    MutinyFencingGuard guard;

    @Inject
    MutinyLockClient locks;

    @Inject
    SlowResource slow;

    @Inject
    JobTransactions transactions;

    @ConfigProperty(name = "shop.redis")
    String redis;

    @Test
    void sellsExactlyTheStock() throws Exception {
        stock("apple");

        List<CompletableFuture<Integer>> buyers =
                IntStream.range(0, BUYERS).mapToObj(i -> buy("apple")).toList();

        CompletableFuture.allOf(buyers.toArray(CompletableFuture[]::new)).get(PATIENCE.toSeconds(), TimeUnit.SECONDS);
        assertEquals(
                Map.of(200, (long) UNITS, 404, (long) BUYERS - UNITS),
                buyers.stream().collect(Collectors.groupingBy(CompletableFuture::join, Collectors.counting())));
        assertEquals(0, units("apple"));
    }

    @ParameterizedTest
    @CsvSource({
        "stale, StaleTokenException",
        "unguarded, FG005",
        "lock-inside, would be released before the transaction",
        "detached, the work has ended",
        "paused, LeaseLostException"
    })
    void storesNoMistakeAndServesTheNextBuyer(String mistake, String reason) throws Exception {
        stock(mistake);

        String reply = get("/mistakes/" + mistake + "/" + mistake);

        assertTrue(reply.contains(reason), reply);
        assertEquals(200, buy(mistake).get(PATIENCE.toSeconds(), TimeUnit.SECONDS));
        assertEquals(UNITS - 1, units(mistake));
    }

    @Test
    void transfersUnderTwoLocksUnlessTheOuterLeaseIsStale() throws Exception {
        stock("left");
        stock("right");

        assertEquals("moved", get("/transfers/left/right"));
        String late = get("/transfers/left/right?stale=true");

        assertTrue(late.contains("StaleTokenException"), late);
        assertEquals(List.of(UNITS - 1, UNITS + 1), List.of(units("left"), units("right")));
    }

    @Test
    void disconnectFreesTheLock() throws Exception {
        try (Socket client = new Socket(shop.getHost(), shop.getPort())) {
            client.getOutputStream()
                    .write("GET /slow HTTP/1.1\r\nHost: shop\r\n\r\n".getBytes(StandardCharsets.US_ASCII));
            slow.begun.get(PATIENCE.toSeconds(), TimeUnit.SECONDS);
            assertNull(locks.tryAcquire(SlowResource.REQUEST).await().atMost(PATIENCE));
        }

        slow.cancelled.get(PATIENCE.toSeconds(), TimeUnit.SECONDS);
        MutinyLease next =
                locks.acquire(SlowResource.REQUEST.waitTime(PATIENCE)).await().atMost(PATIENCE);
        assertNotNull(next);
        next.release().await().atMost(PATIENCE);
    }

    /** Like the work of a LockedJob, this work starts on a thread of the lock store. */
    @Test
    void jobWritesThroughPanache() {
        stock("job");
        LockClient jobs = LockClient.create(RedisLockBackend.create(redis));
        try {
            jobs.withLock(
                            LockRequest.of("item:job").waitTime(PATIENCE),
                            lease -> transactions.write(
                                    lease, () -> Item.<Item>findById("job").map(Item::sell)))
                    .block(PATIENCE);
        } finally {
            jobs.close().block(PATIENCE);
        }

        assertEquals(UNITS - 1, units("job"));
    }

    @Test
    void workFindsItsLease() {
        LockRequest request = LockRequest.of("context");

        String found = locks.withLock(
                        request,
                        lease -> Uni.createFrom()
                                .context(context -> Uni.createFrom()
                                        .item(MutinyLease.current(context)
                                                .orElseThrow()
                                                .name())))
                .await()
                .atMost(PATIENCE);

        assertEquals(request.name(), found);
    }

    private String get(String path) throws Exception {
        HttpRequest request =
                HttpRequest.newBuilder(shop.resolve(path)).timeout(PATIENCE).build();
        return client.send(request, HttpResponse.BodyHandlers.ofString()).body();
    }

    /** Retries when the server asks for a retry. */
    private CompletableFuture<Integer> buy(String sku) {
        HttpRequest request = HttpRequest.newBuilder(shop.resolve("/items/" + sku + "/purchase"))
                .POST(HttpRequest.BodyPublishers.noBody())
                .build();
        return client.sendAsync(request, HttpResponse.BodyHandlers.discarding())
                .thenCompose(response -> response.statusCode() == 503
                        ? buy(sku)
                        : CompletableFuture.completedFuture(response.statusCode()));
    }

    private void stock(String sku) {
        guard.withLock(
                        locks,
                        LockRequest.of("item:" + sku).waitTime(PATIENCE),
                        lease -> guard.write(
                                lease,
                                connection -> connection
                                        .preparedQuery("INSERT INTO item (sku, units) VALUES ($1, $2)")
                                        .execute(Tuple.of(sku, UNITS))))
                .await()
                .atMost(PATIENCE);
    }

    private int units(String sku) {
        return pool.preparedQuery("SELECT units FROM item WHERE sku = $1")
                .execute(Tuple.of(sku))
                .map(rows -> rows.iterator().next().getInteger(0))
                .await()
                .atMost(PATIENCE);
    }
}
