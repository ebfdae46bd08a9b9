package io.reactivelock.example;

import static org.assertj.core.api.Assertions.assertThat;

import io.lettuce.core.RedisClient;
import io.lettuce.core.api.StatefulRedisConnection;
import io.reactivelock.Lease;
import io.reactivelock.LockClient;
import io.reactivelock.LockRequest;
import io.reactivelock.redis.RedisLockBackend;
import io.reactivelock.testservers.Ports;
import io.reactivelock.testservers.PostgresServer;
import io.reactivelock.testservers.RedisServer;
import io.vertx.core.Vertx;
import io.vertx.pgclient.PgBuilder;
import io.vertx.pgclient.PgConnectOptions;
import io.vertx.sqlclient.Pool;
import io.vertx.sqlclient.SqlConnection;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@DisplayName("The shop of the example, over HTTP")
@Tag("full")
class ShopVerticleTest {
    private static final HttpClient HTTP = HttpClient.newHttpClient();

    private static RedisServer redis;
    private static PostgresServer postgres;
    private static Vertx vertx;
    private static Pool pool;
    private static RedisClient client;
    private static int port;

    @BeforeAll
    static void open() {
        redis = RedisServer.shared();
        postgres = PostgresServer.shared();
        vertx = Vertx.vertx();
        port = Ports.free();
        Example.open(vertx, redis, postgres, port).await();
        pool = PgBuilder.pool()
                .connectingTo(new PgConnectOptions()
                        .setHost(postgres.host())
                        .setPort(postgres.port())
                        .setDatabase(postgres.database())
                        .setUser(postgres.username())
                        .setPassword(postgres.password()))
                .using(vertx)
                .build();
        client = RedisClient.create(redis.uri());
    }

    @AfterAll
    static void close() {
        pool.close().await();
        vertx.close().await();
        client.shutdown(Duration.ZERO, Duration.ofSeconds(2));
    }

    private static void insertItem(String sku, int units) {
        pool.query("INSERT INTO item VALUES ('" + sku + "', " + units + ")")
                .execute()
                .await();
    }

    private static CompletableFuture<HttpResponse<String>> purchase(String sku) {
        HttpRequest request = HttpRequest.newBuilder(
                        URI.create("http://localhost:" + port + "/items/" + sku + "/purchase"))
                .POST(BodyPublishers.noBody())
                .build();
        return HTTP.sendAsync(request, BodyHandlers.ofString());
    }

    /** Repeats the purchase after a 503, because the wait for the lock can time out on a busy machine. */
    private static CompletableFuture<HttpResponse<String>> patientPurchase(String sku) {
        return purchase(sku)
                .thenCompose(answer ->
                        answer.statusCode() == 503 ? patientPurchase(sku) : CompletableFuture.completedFuture(answer));
    }

    @Test
    @DisplayName("sells each unit once, over both instances")
    void sellsEachUnitOnce() {
        insertItem("crowd", 10);
        List<CompletableFuture<HttpResponse<String>>> crowd =
                Stream.generate(() -> patientPurchase("crowd")).limit(25).toList();

        Map<Integer, Long> answers = crowd.stream()
                .map(CompletableFuture::join)
                .map(HttpResponse::statusCode)
                .collect(Collectors.groupingBy(Function.identity(), Collectors.counting()));

        assertThat(answers).isEqualTo(Map.of(200, 10L, 410, 15L));
        assertThat(pool.query("SELECT units FROM item WHERE sku = 'crowd'")
                        .execute()
                        .await()
                        .iterator()
                        .next()
                        .getInteger(0))
                .isZero();
    }

    @Test
    @DisplayName("answers 503 with Retry-After while another client holds the lock")
    void answers503WhileAnotherClientHoldsTheLock() {
        insertItem("busy", 1);
        LockClient other = LockClient.create(RedisLockBackend.create(client));
        Lease lease = Objects.requireNonNull(other.acquire(LockRequest.of("item:busy")
                        .waitTime(Duration.ofMinutes(2))
                        .leaseTime(Duration.ofMinutes(10)))
                .block(Duration.ofMinutes(2)));

        HttpResponse<String> refused = purchase("busy").join();

        assertThat(refused.statusCode()).isEqualTo(503);
        assertThat(refused.headers().firstValue("Retry-After")).contains("1");
        lease.release().block(Duration.ofMinutes(2));
        assertThat(patientPurchase("busy").join().statusCode()).isEqualTo(200);
        other.close().block(Duration.ofMinutes(2));
    }

    @Test
    @DisplayName("answers 409 and writes nothing if the holder is overtaken before its write")
    void answers409IfTheHolderIsOvertaken() {
        insertItem("stale", 1);
        pool.query("CREATE FUNCTION overtake() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN"
                        + " UPDATE fencing_guard SET token = NEW.token + 1, holder = repeat('f', 32)"
                        + " WHERE resource = NEW.resource; RETURN NULL; END $$;"
                        // the trigger fires at the commit of the advance
                        + " CREATE CONSTRAINT TRIGGER overtake AFTER INSERT OR UPDATE ON fencing_guard"
                        + " DEFERRABLE INITIALLY DEFERRED FOR EACH ROW"
                        + " WHEN (NEW.resource = 'item:stale' AND pg_trigger_depth() = 0) EXECUTE FUNCTION overtake()")
                .execute()
                .await();

        HttpResponse<String> refused = patientPurchase("stale").join();

        assertThat(refused.statusCode()).as(refused.body()).isEqualTo(409);
        assertThat(refused.headers().firstValue("Retry-After")).isEmpty();
        assertThat(pool.query("SELECT units FROM item WHERE sku = 'stale'")
                        .execute()
                        .await()
                        .iterator()
                        .next()
                        .getInteger(0))
                .isOne();
        pool.query("DROP TRIGGER overtake ON fencing_guard; DROP FUNCTION overtake")
                .execute()
                .await();
    }

    @Test
    @DisplayName("answers 503 if the holder loses its lease during the purchase")
    void answers503IfTheHolderLosesItsLease() {
        insertItem("lost", 1);
        SqlConnection other = pool.getConnection().await();
        other.query("BEGIN; SELECT FROM item WHERE sku = 'lost' FOR UPDATE")
                .execute()
                .await();
        CompletableFuture<HttpResponse<String>> stuck = purchaseUntilItWaitsForTheRow("lost");
        try (StatefulRedisConnection<String, String> admin = client.connect()) {
            admin.sync().del("lock:{item:lost}");
        }

        HttpResponse<String> refused = stuck.join();

        assertThat(refused.statusCode()).as(refused.body()).isEqualTo(503);
        assertThat(refused.headers().firstValue("Retry-After")).isEmpty();
        other.query("ROLLBACK").execute().await();
        other.close().await();
    }

    /** The shop's wait for the lock can time out on a busy machine, before the purchase has begun. */
    private static CompletableFuture<HttpResponse<String>> purchaseUntilItWaitsForTheRow(String sku) {
        String waiting =
                "SELECT pid FROM pg_stat_activity WHERE wait_event_type = 'Lock' AND query LIKE 'UPDATE item%'";
        CompletableFuture<HttpResponse<String>> answer = purchase(sku);
        while (pool.query(waiting).execute().await().rowCount() == 0) {
            if (answer.isDone()) {
                assertThat(answer.join().statusCode()).isEqualTo(503);
                answer = purchase(sku);
            }
        }
        return answer;
    }

    @Test
    @DisplayName("answers 404 for an unknown item, and 400 for an invalid name")
    void answers404Or400ForAnUnknownOrInvalidItem() {
        assertThat(patientPurchase("nothing").join().statusCode()).isEqualTo(404);
        assertThat(purchase("a%0Ab").join().statusCode()).isEqualTo(400);
    }
}
