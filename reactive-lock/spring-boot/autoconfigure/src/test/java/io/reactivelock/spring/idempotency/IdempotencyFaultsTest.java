package io.reactivelock.spring.idempotency;

import static io.reactivelock.Waiting.PATIENCE;
import static io.reactivelock.Waiting.waitUntil;
import static io.reactivelock.spring.idempotency.RunningTill.isReplay;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.r2dbc.spi.Connection;
import io.r2dbc.spi.ConnectionFactories;
import io.r2dbc.spi.Result;
import io.reactivelock.ChangesJvm;
import io.reactivelock.spring.idempotency.RunningTill.Order;
import io.reactivelock.testservers.PostgresServer;
import io.reactivelock.testservers.TcpFaults.Cut;
import io.reactivelock.testservers.TcpProxy;
import java.io.IOException;
import java.net.Socket;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.springframework.transaction.reactive.TransactionSynchronization;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;

@DisplayName("Idempotent requests with faults on PostgreSQL")
@Tag("nightly")
@ChangesJvm("Reactor's parallel scheduler")
class IdempotencyFaultsTest {
    private static String url;

    /** An instance without faults, on the same database. */
    private static RunningTill healthy;

    private final PostgresServer server = PostgresServer.shared();
    private final List<Integer> outcomes = new CopyOnWriteArrayList<>();

    @BeforeAll
    static void start() {
        url = RunningTill.newSchema();
        healthy = new RunningTill(Till.class, url);
    }

    @AfterAll
    static void stop() {
        healthy.close();
    }

    private RunningTill behind(TcpProxy proxy, String... properties) {
        String proxied = url.replace(server.host() + ":" + server.port(), proxy.host() + ":" + proxy.port());
        assertThat(proxied).isNotEqualTo(url);
        return new RunningTill(Till.class, proxied, properties);
    }

    private static boolean exists(String rows) {
        return healthy.sql
                .sql("SELECT 1 FROM " + rows)
                .fetch()
                .all()
                .hasElements()
                .block(PATIENCE);
    }

    @Test
    @DisplayName(
            "R8: the time limit stops a running statement and an endless body, and rolls back a statement that crosses it")
    void stopsARequestAtTheTimeLimit() throws IOException {
        try (HeldTimers timeLimit = new HeldTimers(Duration.ofMinutes(7));
                RunningTill hasty = new RunningTill(Till.class, url, "reactive-lock.idempotency.time-limit=7m")) {
            Order sleeping = healthy.order();
            sleeping.handle(exchange -> hasty.sales
                    .add(sleeping.id)
                    .then(hasty.sql.sql("SELECT pg_sleep(3600)").then()));
            var asleep = sleeping.start(sleeping.requestTo(hasty));
            waitUntil(() -> exists("pg_stat_activity WHERE wait_event = 'PgSleep' AND query LIKE '%pg_sleep(3600)%'"));
            timeLimit.expire();
            assertThat(asleep.join().body()).contains("not complete within 7m");
            assertRunsAgain(sleeping);

            try (Socket endless = new Socket("localhost", hasty.port())) {
                String head = "POST /listed/1 HTTP/1.1\r\nHost: a\r\nIdempotency-Key: k\r\nContent-Length: 9\r\n\r\n1";
                endless.setSoTimeout((int) PATIENCE.toMillis());
                endless.getOutputStream().write(head.getBytes(UTF_8));
                timeLimit.expire();
                assertThat(endless.getInputStream().readNBytes(12))
                        .asString(UTF_8)
                        .isEqualTo("HTTP/1.1 408");
            }

            Order crossing = healthy.order();
            CompletableFuture<Void> leaving = new CompletableFuture<>();
            CompletableFuture<Void> stopped = new CompletableFuture<>();
            Mono<Void> late = hasty.sql
                    .sql("INSERT INTO sale VALUES ('" + crossing.id + "')")
                    .filter((statement, next) -> { // on the driver's thread, with the statement in hand
                        leaving.complete(null);
                        stopped.orTimeout(PATIENCE.toSeconds(), TimeUnit.SECONDS)
                                .join();
                        return next.execute(statement);
                    })
                    .then();
            crossing.handle(exchange -> TransactionContract.watch(outcomes, Mono.empty())
                    .then(hasty.sql.sql("SELECT 1").then())
                    .then(late.doOnCancel(() -> stopped.complete(null))));
            var crossed = crossing.start(crossing.requestTo(hasty));
            waitUntil(leaving::isDone);
            timeLimit.expire();
            assertThat(crossed.join().statusCode()).isEqualTo(503);
            assertRunsAgain(crossing);
            assertThat(outcomes).containsExactly(TransactionSynchronization.STATUS_ROLLED_BACK);
        }
    }

    private static void assertRunsAgain(Order order) {
        order.handle(exchange -> order.write("retry").thenReturn("paid"));
        assertThat(order.sendUntilFree().body()).isEqualTo("paid");
        assertThat(order.rows()).containsExactly("retry");
    }

    @Test
    @DisplayName("R1: the server frees the key of an instance that has fallen silent, and its work never commits")
    void freesTheKeyOfASilentInstance() {
        // The time limit sets the server's timer. The instance's own timer is held, as in a paused process.
        try (HeldTimers timeLimit = new HeldTimers(Duration.ofMillis(1_001));
                TcpProxy proxy = TcpProxy.to(server.host(), server.port());
                RunningTill silent = behind(proxy, "reactive-lock.idempotency.time-limit=" + timeLimit.delay())) {
            Order order = healthy.order();
            CompletableFuture<Void> paused = new CompletableFuture<>();
            order.handle(exchange -> silent.sales.add(order.id).then(Mono.fromSupplier(() -> {
                proxy.holdRequests();
                paused.complete(null);
                return "stale";
            })));
            var first = order.start(order.requestTo(silent));
            // on a slow machine, the server's timer can end the transaction before the pause, with the same outcome
            waitUntil(() -> paused.isDone() || first.isDone());

            assertRunsAgain(order);
            proxy.heal();

            assertThat(first.join().statusCode()).isEqualTo(503);
            assertThat(order.rows()).containsExactly("retry");
        }
    }

    @Test
    @DisplayName("R1, R3: a lost reply to the commit gets 503, the retry gets the response, and an outage gets 503")
    void replaysTheResponseAfterALostCommitReply() {
        Connection gate = Mono.from(ConnectionFactories.get(url).create()).block(PATIENCE);
        try (TcpProxy proxy = TcpProxy.to(server.host(), server.port());
                RunningTill cutOff = behind(proxy)) {
            run(gate, """
                    SELECT pg_advisory_lock(360036);
                    CREATE TABLE gated (id text);
                    CREATE FUNCTION pass() RETURNS trigger LANGUAGE plpgsql AS
                        'BEGIN PERFORM pg_advisory_xact_lock(360036); RETURN NULL; END';
                    CREATE CONSTRAINT TRIGGER pass AFTER INSERT ON gated INITIALLY DEFERRED
                        FOR EACH ROW EXECUTE FUNCTION pass()""");
            Order order = healthy.order();
            order.handle(exchange -> TransactionContract.watch(outcomes, Mono.empty())
                    .then(cutOff.sql.sql("INSERT INTO gated VALUES ('row')").then())
                    .thenReturn("paid"));

            var first = order.start(order.requestTo(cutOff));
            waitUntil(() -> exists("pg_locks WHERE locktype = 'advisory' AND objid = 360036 AND NOT granted"));
            assertThat(first).isNotDone();
            proxy.dropClient(Cut.RESET);
            assertThat(first.join().statusCode()).isEqualTo(503);
            assertThat(first.join().body()).contains("may have taken effect");
            assertThat(outcomes).containsExactly(TransactionSynchronization.STATUS_UNKNOWN);
            run(gate, "SELECT pg_advisory_unlock(360036)");

            assertThat(isReplay(order.sendUntilFree())).isTrue();
            assertThat(exists("gated")).isTrue();

            proxy.refuse();
            proxy.cut(Cut.RESET);
            assertThat(order.send(order.requestTo(cutOff)).statusCode()).isEqualTo(503);
            assertThat(order.runs).hasValue(1);
        } finally {
            Mono.from(gate.close()).block(PATIENCE);
        }
    }

    private static void run(Connection connection, String sql) {
        Flux.from(connection.createStatement(sql).execute())
                .concatMap(Result::getRowsUpdated)
                .blockLast(PATIENCE);
    }

    @Test
    @DisplayName("R9: the sweep deletes expired keys while the context runs, and stops with it")
    void sweepsExpiredKeysWhileTheContextRuns() {
        try (RunningTill forgetful = new RunningTill(
                Till.class,
                url,
                "reactive-lock.idempotency.consumer=forgetful",
                "reactive-lock.idempotency.expiry=1s",
                "reactive-lock.idempotency.sweep-interval=50ms")) {
            Order order = forgetful.order();
            order.handle(exchange -> Mono.just("paid"));
            IdempotencyFilter filter = forgetful.context.getBean(IdempotencyFilter.class);

            forgetful.context.pause();
            assertThat(filter.isRunning()).isFalse();
            forgetful.context.restart();

            assertThat(order.send().body()).isEqualTo("paid");
            waitUntil(() -> !exists("fencing_guard_operation WHERE resource = 'forgetful'"));
            assertThat(isReplay(order.send())).isFalse();
        }
    }
}
