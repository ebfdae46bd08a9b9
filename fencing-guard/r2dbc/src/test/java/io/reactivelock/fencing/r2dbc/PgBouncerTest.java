package io.reactivelock.fencing.r2dbc;

import static io.reactivelock.Waiting.PATIENCE;
import static org.assertj.core.api.Assertions.assertThat;

import io.r2dbc.pool.ConnectionPool;
import io.r2dbc.spi.Connection;
import io.reactivelock.FencingToken;
import io.reactivelock.LockClient;
import io.reactivelock.LockRequest;
import io.reactivelock.fencing.FencingGuardException;
import io.reactivelock.fencing.FencingGuardOptions;
import io.reactivelock.fencing.internal.locking.LockFence;
import io.reactivelock.fencing.r2dbc.tools.TransactionLock;
import io.reactivelock.testkit.InMemoryLockBackend;
import io.reactivelock.testservers.PgBouncer;
import io.reactivelock.testservers.PgBouncerExtension;
import io.reactivelock.testservers.PostgresExtension;
import java.time.Duration;
import java.util.Map;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import reactor.core.Disposable;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;

/** The guard behind PgBouncer. The tests run only if PgBouncer is installed. */
@Tag("nightly")
class PgBouncerTest {
    @RegisterExtension
    static final PostgresExtension POSTGRES = new PostgresExtension();

    @RegisterExtension
    static final PgBouncerExtension BOUNCER = new PgBouncerExtension();

    /** Timeouts that are too long to end a wait in these tests. */
    private static final FencingGuardOptions PATIENT = FencingGuardOptions.defaults()
            .cleanupAge(Duration.ZERO)
            .replyTimeout(Duration.ofMinutes(2))
            .lockTimeout(Duration.ofMinutes(1));

    private final Database database = Database.create(POSTGRES.server());
    private final FencingToken token = Database.token(33);

    private @Nullable PgBouncer bouncer;

    @AfterEach
    void stop() {
        if (bouncer != null) {
            bouncer.close();
        }
        database.execute("DROP SCHEMA " + database.schema() + " CASCADE");
    }

    /** Each transaction can get another server session, so a prepared statement does not outlive its transaction. */
    @Test
    void writesInTransactionPoolingWithoutPreparedStatements() {
        int port = start("transaction");
        ConnectionPool pool =
                Database.pool(database.factory("127.0.0.1", port, Map.of("preparedStatementCacheQueries", 0)), 6);
        R2dbcFencingGuard guard = R2dbcFencingGuard.create(pool, PATIENT);
        guard.advance("order:0", token).block(PATIENCE);

        Long written = Flux.range(0, 200)
                .flatMap(
                        i -> Flux.concat(
                                guard.advance("order:" + i % 8, token).thenReturn(1L),
                                guard.update(
                                        "order:" + i % 8,
                                        token,
                                        "INSERT INTO log (resource, op) VALUES ($1, $2)",
                                        it -> it.bind(0, "order").bind(1, "u" + i)),
                                guard.write(
                                        "order:" + i % 8,
                                        token,
                                        connection -> Database.run(
                                                        connection,
                                                        "INSERT INTO log (resource, op) VALUES ('order', 'w" + i + "')")
                                                .thenReturn(1L))),
                        6)
                .count()
                .block(PATIENCE);

        assertThat(written).isEqualTo(600);
        assertThat(database.number("SELECT count(*) FROM log")).isEqualTo(400);
        pool.close().block(PATIENCE);
    }

    @Test
    void lockAndWriteUsesNewAndKnownNamesInTransactionPooling() {
        int port = start("transaction");
        ConnectionPool pool =
                Database.pool(database.factory("127.0.0.1", port, Map.of("preparedStatementCacheQueries", 0)), 6);
        R2dbcFencingGuard guard = R2dbcFencingGuard.create(pool, PATIENT);
        LockClient locks = LockClient.create(InMemoryLockBackend.create());

        Flux.range(0, 100)
                .map(i -> LockRequest.of("order:" + i / 2).waitTime(PATIENCE).leaseTime(PATIENCE))
                .flatMap(
                        request -> guard.lockAndWrite(
                                locks, request, it -> Database.run(it, "INSERT INTO log (resource) VALUES ('order')")),
                        6)
                .blockLast(PATIENCE);

        assertThat(database.number("SELECT count(*) FROM log")).isEqualTo(100);
        locks.close().then(pool.close()).block(PATIENCE);
    }

    /** The opening request has two transactions, and the pooler must not give its session away between them. */
    @Test
    void openingRequestsLoseNoUpdateInTransactionPooling() { // E2
        int port = start("transaction");
        ConnectionPool connections =
                Database.pool(database.factory("127.0.0.1", port, Map.of("preparedStatementCacheQueries", 0)), 6);
        FencedPool pool = FencedPool.of(connections);
        LockClient locks = LockClient.create(InMemoryLockBackend.create());
        database.execute("INSERT INTO balance SELECT i, 0, 0 FROM generate_series(0, 5) AS i");

        Flux.range(0, 120)
                .flatMap(
                        i -> {
                            LockRequest request = FencedPool.request(Integer.toString(i / 2 % 6));
                            String row = " WHERE resource = '" + request.name() + "'";
                            Function<Connection, Mono<Void>> addOne =
                                    it -> Database.query(it, "SELECT amount FROM balance" + row)
                                            .single()
                                            .flatMap(amount -> Database.run(
                                                    it, "UPDATE balance SET amount = " + (amount + 1) + row));
                            return i % 2 == 0
                                    ? pool.guard().lockAndWrite(locks, request, addOne)
                                    : locks.withLock(request, lease -> {
                                        LockFence.of(pool.guard()).markDue(lease);
                                        return pool.inTransaction(lease, addOne);
                                    });
                        },
                        12)
                .blockLast(PATIENCE);

        assertThat(database.numbers("SELECT amount FROM balance")).hasSize(6).containsOnly(20L);
        locks.close().then(connections.close()).block(PATIENCE);
    }

    /** PgBouncer forwards a cancel to the server session that the waiter has at that moment. */
    @Test
    void transactionLockExcludesAndCancelsInTransactionPooling() { // T1, T4
        int port = start("transaction");
        ConnectionPool pool =
                Database.pool(database.factory("127.0.0.1", port, Map.of("preparedStatementCacheQueries", 0)), 6);
        R2dbcFencingGuard.create(pool).advance("order:0", token).block(PATIENCE);
        TransactionLock locks = TransactionLock.create(pool, PATIENT);
        database.execute("INSERT INTO balance VALUES ('shared', 0, 0)");

        Flux.range(0, 50)
                .flatMap(
                        i -> locks.withLock(
                                "shared",
                                it -> Database.query(it, "SELECT amount FROM balance")
                                        .single()
                                        .flatMap(amount ->
                                                Database.run(it, "UPDATE balance SET amount = " + (amount + 1)))),
                        6)
                .then()
                .block(PATIENCE);
        assertThat(database.number("SELECT amount FROM balance")).isEqualTo(50);

        String waiting = "SELECT count(*) FROM pg_locks WHERE locktype = 'advisory' AND NOT granted";
        Connection holder = database.begin("READ COMMITTED");
        locks.lock(holder, "shared").block(PATIENCE);
        Disposable waiter = locks.withLock("shared", it -> Mono.empty()).subscribe();
        database.await(waiting, 1);
        waiter.dispose();
        database.await(waiting, 0);
        Database.close(holder);
        pool.close().block(PATIENCE);
    }

    /** PgBouncer ends a connection that begins a transaction, and gives the reason in its log. */
    @Test
    void inStatementPoolingOnlySingleStatementsWork() {
        int port = start("statement");
        R2dbcFencingGuard guard = R2dbcFencingGuard.create(
                database.factory("127.0.0.1", port, Map.of("preparedStatementCacheQueries", 0)));
        guard.advance("order:0", token).block(PATIENCE);

        Outcome.of(guard.write("order:0", token, connection -> Mono.just(1)))
                .expectError(FencingGuardException.class)
                .verify(PATIENCE);
        assertThat(bouncer).isNotNull();
        assertThat(bouncer.log()).contains("transaction blocks not allowed in statement pooling mode");
        assertThat(guard.update("order:0", token, "INSERT INTO log (resource) VALUES ($1)", it -> it.bind(0, "order"))
                        .block(PATIENCE))
                .isEqualTo(1);
    }

    private int start(String mode) {
        PgBouncer started = PgBouncer.start(POSTGRES.server(), database.schema(), mode);
        bouncer = started;
        return started.port();
    }
}
