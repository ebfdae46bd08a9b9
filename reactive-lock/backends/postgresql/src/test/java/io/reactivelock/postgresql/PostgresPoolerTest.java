package io.reactivelock.postgresql;

import static io.reactivelock.Grants.holder;
import static io.reactivelock.Waiting.PATIENCE;
import static io.reactivelock.Waiting.get;
import static io.reactivelock.Waiting.waitUntil;
import static io.reactivelock.postgresql.PostgresFixture.CHECK;
import static io.reactivelock.postgresql.PostgresFixture.command;
import static org.assertj.core.api.Assertions.assertThat;

import io.r2dbc.pool.ConnectionPool;
import io.r2dbc.spi.Connection;
import io.reactivelock.Holder;
import io.reactivelock.LockClient;
import io.reactivelock.LockRequest;
import io.reactivelock.spi.AttemptResult.Queued;
import io.reactivelock.testservers.PgBouncer;
import io.reactivelock.testservers.PgBouncerExtension;
import io.reactivelock.testservers.PostgresExtension;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import reactor.core.Disposable;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;

/**
 * Runs behind PgBouncer in transaction mode, where each transaction may get another session and none receives
 * notifications.
 */
@Tag("nightly")
class PostgresPoolerTest {
    @RegisterExtension
    static final PostgresExtension POSTGRES = new PostgresExtension();

    @RegisterExtension
    static final PgBouncerExtension BOUNCER = new PgBouncerExtension();

    @Test
    @DisplayName("F8: waiters poll and no shared session listens, but a direct connection gets notifications")
    void pollsBehindAPoolerUnlessItHasADirectConnection() {
        try (PostgresFixture fixture = new PostgresFixture(POSTGRES.server());
                PgBouncer bouncer = PgBouncer.start(POSTGRES.server(), fixture.schema, "transaction")) {
            ConnectionPool pool = PostgresFixture.pool(
                    fixture.factory("127.0.0.1", bouncer.port(), Map.of("preparedStatementCacheQueries", 0)), 4);
            PostgresLockBackend polling = PostgresLockBackend.create(pool).replyTimeout(PATIENCE);
            PostgresLockBackend direct =
                    PostgresLockBackend.create(pool, fixture.factory()).replyTimeout(PATIENCE);
            get(polling.tryAcquire(command("held", holder())));

            assertMutualExclusion(polling, direct);

            Holder pollingWaiter = holder();
            Disposable listening = polling.signals().subscribe();
            waitUntil(
                    "the backend has noticed that no notifications arrive",
                    () -> checkAfter(polling, pollingWaiter).compareTo(CHECK.dividedBy(2)) < 0);
            listening.dispose();
            assertThat(channelsOfEachSession(pool)).containsExactly(0L, 0L, 0L);
            assertThat(checkAfter(direct, holder())).isGreaterThanOrEqualTo(CHECK);
            pool.close().block(PATIENCE);
        }
    }

    /** Each open transaction occupies another of the pooler's three sessions. */
    private static List<Long> channelsOfEachSession(ConnectionPool pool) {
        List<Connection> open =
                get(Flux.range(0, 3).concatMap(i -> pool.create()).collectList());
        return get(Flux.fromIterable(open)
                .delayUntil(Connection::beginTransaction)
                .concatMap(connection -> connection
                        .createStatement("SELECT count(*) FROM pg_listening_channels()")
                        .execute())
                .concatMap(result -> result.map(row -> row.get(0, Long.class)))
                .collectList()
                .delayUntil(counts -> Flux.fromIterable(open).concatMap(Connection::close)));
    }

    private static Duration checkAfter(PostgresLockBackend backend, Holder waiter) {
        return ((Queued) get(backend.enqueue(command("held", waiter), CHECK))).checkAfter();
    }

    private static void assertMutualExclusion(PostgresLockBackend... backends) {
        int[] counter = new int[1];
        LockClient[] clients = {LockClient.create(backends[0]), LockClient.create(backends[1])};
        Flux.range(0, 60)
                .flatMap(
                        i -> clients[i % 2].withLock(LockRequest.of("a").waitTime(Duration.ofMinutes(1)), lease -> {
                            int read = counter[0];
                            return Mono.delay(Duration.ofMillis(1)).map(tick -> counter[0] = read + 1);
                        }),
                        60)
                .blockLast(PATIENCE);
        assertThat(counter[0]).isEqualTo(60);
        Flux.just(clients).flatMap(LockClient::close).blockLast(PATIENCE);
    }
}
