package shop;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.micrometer.core.instrument.Counter;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.quarkus.narayana.jta.QuarkusTransaction;
import io.quarkus.test.TestTransaction;
import io.quarkus.test.common.QuarkusTestResource;
import io.quarkus.test.common.http.TestHTTPResource;
import io.quarkus.test.junit.QuarkusTest;
import io.reactivelock.Lease;
import io.reactivelock.LockClient;
import io.reactivelock.LockRequest;
import io.reactivelock.blocking.BlockingLockClient;
import io.reactivelock.blocking.HeldLock;
import io.reactivelock.fencing.StaleTokenException;
import io.reactivelock.quarkustests.ShopServers;
import io.reactivelock.recipes.JobRun;
import io.reactivelock.recipes.LockedJob;
import jakarta.inject.Inject;
import jakarta.transaction.Status;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.time.Duration;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import reactor.core.publisher.Mono;

@QuarkusTest
@QuarkusTestResource(ShopServers.class)
class ShopTest {
    private static final Duration PATIENCE = Duration.ofMinutes(2);
    private static final HttpClient HTTP =
            HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();

    @TestHTTPResource
    URI root;

    @Inject
    Shop shop;

    @Inject
    Scenarios scenarios;

    @Inject
    LockClient locks;

    @Inject
    SimpleMeterRegistry meters;

    private String sku;
    private String other;

    @BeforeEach
    void createItems() {
        sku = newItem();
        other = newItem();
    }

    @ParameterizedTest
    @ValueSource(strings = {"/scenarios/stale/", "/scenarios/terminated/"})
    void rejectsAStaleHolderWith409(String path) {
        HttpResponse<String> response = send("POST", path + sku).join();

        assertThat(response.statusCode()).isEqualTo(409);
        assertThat(response.body()).contains("urn:reactive-lock:stale", path);
        assertThat(response.headers().firstValue("Retry-After")).isEmpty();
        assertThat(shop.sell(sku)).isEqualTo(1);
    }

    @Test
    void answersABusyLockWith503() {
        HttpResponse<String> response = BlockingLockClient.create(locks)
                .withLock(
                        request("item:" + sku),
                        lease -> send("POST", "/scenarios/impatient/" + sku).join());

        assertThat(response.statusCode()).isEqualTo(503);
        assertThat(response.body()).startsWith("{\"type\":\"urn:reactive-lock:busy\"");
        assertThat(response.headers().firstValue("Content-Type").orElseThrow()).startsWith("application/problem+json");
        assertThat(response.headers().firstValue("Retry-After")).contains("2");
    }

    @Test
    void nestedCallsCommitTheirOwnTransactions() {
        scenarios.withoutTransaction(sku, () -> List.of(sku, other, sku).forEach(shop::sell));
        scenarios.inTransaction(sku, () -> {
            scenarios.inNewTransaction(sku, () -> shop.sell(sku));
            scenarios.inNewTransaction(other, () -> shop.sell(other));
            shop.sell(sku);
        });

        assertThat(List.of(sold(sku), sold(other))).containsExactly(4, 2);
    }

    @Test
    void commitsAfterAnInnerTransactionHasCheckedTheSameFence() {
        scenarios.inTransaction(sku, this::sellAndAudit);

        assertThat(List.of(sold(sku), sold(other))).containsExactly(1, 1);
    }

    @Test
    void aNestedCallCommitsAfterAnInnerTransaction() {
        scenarios.withoutTransaction(sku, () -> {
            scenarios.inTransaction(sku, this::sellAndAudit);
            scenarios.inTransaction(sku, this::sellAndAudit);
        });

        assertThat(List.of(sold(sku), sold(other))).containsExactly(2, 2);
    }

    @Test
    void rejectsAHolderThatBecomesStaleAfterAnInnerTransaction() {
        Runnable work = () -> {
            sellAndAudit();
            scenarios.overtake(sku);
        };

        assertThatThrownBy(() -> scenarios.inTransaction(sku, work)).isInstanceOf(StaleTokenException.class);
        assertThat(List.of(sold(sku), sold(other))).containsExactly(0, 1);
    }

    @Test
    void checksTheOuterLockInANewTransaction() {
        Runnable work = () -> {
            scenarios.overtake(sku);
            scenarios.inNewTransaction(other, () -> write(other));
        };

        assertThatThrownBy(() -> scenarios.inTransaction(sku, work)).isInstanceOf(StaleTokenException.class);
        assertThat(sold(other)).isZero();
    }

    @Test
    void checksEachTransactionThatAMethodBegins() {
        Runnable work = () -> {
            QuarkusTransaction.requiringNew().run(() -> write(sku));
            scenarios.overtake(sku);
            QuarkusTransaction.requiringNew().run(() -> write(sku));
        };

        assertThatThrownBy(() -> scenarios.withoutTransaction(sku, work)).isInstanceOf(StaleTokenException.class);
        assertThat(sold(sku)).isEqualTo(1);
    }

    @Test
    void aLockInsideATransactionLastsUntilItsEnd() {
        scenarios.unlocked(() -> {
            write(other);
            shop.sell(sku);
            shop.sell(sku);
            assertThat(isFree(sku)).isFalse();
        });
        scenarios.inTransaction(other, () -> shop.sell(sku));

        assertThat(List.of(sold(sku), sold(other))).containsExactly(3, 1);
        assertThat(isFree(sku)).isTrue();
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void aTransactionThatOutlivesItsMethodLeavesNoLeaseOnTheThread(boolean isOvertaken) {
        CompletableFuture<Void> end = new CompletableFuture<>();
        CompletionStage<Void> order = scenarios.unlockedUntil(end, () -> {
            shop.sell(sku);
            if (isOvertaken) {
                scenarios.overtake(sku);
            }
        });
        boolean isBound = HeldLock.current("item:" + sku).isPresent();
        boolean isFree = isFree(sku);
        end.completeAsync(() -> null);

        assertThat(order.handle((_, failure) -> failure != null))
                .succeedsWithin(PATIENCE)
                .isEqualTo(isOvertaken);
        assertThat(List.of(isBound, isFree)).containsOnly(false);
        assertThat(sold(sku)).isEqualTo(isOvertaken ? 0 : 1);
    }

    @Test
    void refreshesAnEntityThatTheTransactionHasLoadedBeforeTheLock() {
        scenarios.unlocked(() -> {
            Item earlier = Item.findById(sku);
            assertThat(send("POST", "/sell/" + sku).join().body()).isEqualTo("1");
            shop.sell(sku);
            assertThat(earlier.sold).isEqualTo(2);
        });

        assertThat(sold(sku)).isEqualTo(2);
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void aTakeoverAfterTheLockedMethodFailsItsCallersCommit(boolean flushes) {
        Runnable work = () -> {
            write(other);
            shop.sell(sku);
            if (flushes) {
                Item.flush();
            }
            scenarios.overtake(sku);
        };

        assertThatThrownBy(() -> scenarios.unlocked(work)).isInstanceOf(StaleTokenException.class);
        assertThat(List.of(sold(sku), sold(other))).containsOnly(0);
        assertThat(isFree(sku)).isTrue();
    }

    @Test
    void refreshesAnEntityUnderALockThatASkippedCallHasLeftInTheTransaction() {
        Lease shelf = locks.acquire(request("shelf:" + sku)).block();
        scenarios.unlocked(() -> {
            Item.findById(sku);
            assertThat(send("POST", "/sell/" + sku).join().body()).isEqualTo("1");
            assertThat(scenarios.tryShelve(sku)).isNull();
            shop.sell(sku);
        });
        shelf.release().block();

        assertThat(sold(sku)).isEqualTo(2);
    }

    @Test
    void rejectsAHandWrittenLockThatWouldEndBeforeTheCommit() {
        Runnable sale = () -> BlockingLockClient.create(locks).runWithLock(request("item:" + sku), _ -> shop.sell(sku));

        assertThatThrownBy(() -> scenarios.unlocked(sale)).hasMessageContaining("does not protect until its commit");
        sale.run();
        assertThat(sold(sku)).isEqualTo(1);
    }

    /** Each waiter keeps one of the pool's four connections. */
    @Test
    void waitersInsideTransactionsLeaveTheHolderItsAdvance() throws InterruptedException {
        Runnable order = () -> scenarios.unlocked(() -> {
            Item.count();
            shop.sell(sku);
        });
        List<Thread> orders = Stream.generate(() -> Thread.ofPlatform().start(order)).limit(12).toList();
        for (Thread each : orders) {
            each.join();
        }

        assertThat(sold(sku)).isEqualTo(orders.size());
    }

    @Test
    void rejectsAFencedCallInATransactionUnderTheSameUnfencedLock() {
        assertThatThrownBy(() -> scenarios.unfenced(sku, () -> shop.sell(sku)))
                .hasMessageContaining("fence the outer call");
    }

    @Test
    void checksTheLockOfAHandWrittenClient() {
        Runnable work = () -> {
            QuarkusTransaction.requiringNew().run(() -> write(sku));
            scenarios.overtake(sku);
            QuarkusTransaction.requiringNew().run(() -> write(sku));
        };

        assertThatThrownBy(
                        () -> BlockingLockClient.create(locks).runWithLock(request("item:" + sku), lease -> work.run()))
                .isInstanceOf(StaleTokenException.class);
        assertThat(sold(sku)).isEqualTo(1);
    }

    @Test
    void reportsARejectedCommitAsStale() {
        Runnable work = () -> {
            write(sku);
            scenarios.overtake(sku);
        };

        assertThatThrownBy(() -> scenarios.inTransaction(sku, work)).isInstanceOf(StaleTokenException.class);
        assertThat(sold(sku)).isZero();
    }

    /** There are more rounds than connections, so a terminated one that stayed in the pool would fail a sale. */
    @Test
    void replacesTheConnectionsOfTerminatedHolders() {
        for (int round = 1; round <= 5; round++) {
            assertThatThrownBy(() -> scenarios.sellUntilTerminated(sku)).isInstanceOf(StaleTokenException.class);
            assertThat(shop.sell(sku)).isEqualTo(round);
        }
    }

    @Test
    void rollsBackAtTheTimeoutOfJta() {
        Runnable slow = () -> {
            write(sku);
            await().pollInSameThread()
                    .atMost(PATIENCE)
                    .until(() -> QuarkusTransaction.getStatus() == Status.STATUS_ROLLEDBACK);
            write(sku);
        };

        assertThatThrownBy(() -> scenarios.withoutTransaction(
                        sku, () -> QuarkusTransaction.requiringNew().timeout(1).run(slow)))
                .isInstanceOf(RuntimeException.class);
        assertThat(shop.sell(sku)).isEqualTo(1);
    }

    @Test
    @TestTransaction
    void joinsTheTransactionOfATest() {
        assertThat(Item.count()).isPositive();
        assertThat(shop.sell(sku)).isEqualTo(1);
        assertThat(shop.sell(sku)).isEqualTo(2);
        assertThat(sold(sku)).isZero();
    }

    @Test
    void runsAJobOncePerPeriod() {
        assertThat(awaitSuccess("job:restock").instance()).startsWith("shop on ");

        scenarios.restock();

        assertThat(Item.count("sku like 'restocked-%'")).isEqualTo(1);
        for (String outcome : List.of("succeeded", "skipped")) {
            assertThat(meters.get("reactive.lock.job.runs").counters())
                    .filteredOn(runs -> runs.getId().toString().matches(".*job:restock.*" + outcome + ".*"))
                    .extracting(Counter::count)
                    .contains(1.0);
        }
    }

    @Test
    void reportsMeters() {
        shop.sell(sku);

        assertThat(meters.getMetersAsString())
                .containsPattern("reactive.lock.acquire\\(TIMER.*'item'")
                .contains("fencing.guard.advance(TIMER");
    }

    /** The sale takes its snapshot before the inner transaction commits. */
    private void sellAndAudit() {
        shop.sell(sku);
        QuarkusTransaction.requiringNew().run(() -> write(other));
    }

    private boolean isFree(String sku) {
        return locks.tryWithLock(LockRequest.of("item:" + sku), lease -> Mono.just(true))
                .hasElement()
                .block();
    }

    private JobRun awaitSuccess(String name) {
        Mono<JobRun> lastRun = LockedJob.create(locks, request(name), "test").lastRun();
        return await().atMost(PATIENCE)
                .until(lastRun::block, run -> run != null && run.outcome() == JobRun.Outcome.SUCCEEDED);
    }

    private CompletableFuture<HttpResponse<String>> send(String method, String path) {
        HttpRequest request = HttpRequest.newBuilder(root.resolve(path))
                .method(method, HttpRequest.BodyPublishers.noBody())
                .timeout(PATIENCE)
                .build();
        return HTTP.sendAsync(request, HttpResponse.BodyHandlers.ofString());
    }

    private static LockRequest request(String name) {
        return LockRequest.of(name).waitTime(PATIENCE);
    }

    private static String newItem() {
        Item item = new Item();
        item.sku = UUID.randomUUID().toString();
        QuarkusTransaction.requiringNew().run(item::persist);
        return item.sku;
    }

    /** Sends the statement at once, whereas a sale is written by the final flush. */
    private static void write(String sku) {
        Item.update("sold = sold + 1 where sku = ?1", sku);
    }

    private static int sold(String sku) {
        return QuarkusTransaction.requiringNew().call(() -> Item.<Item>findById(sku).sold);
    }
}
