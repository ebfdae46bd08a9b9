package io.reactivelock.fencing.r2dbc;

import static io.reactivelock.Waiting.PATIENCE;
import static io.reactivelock.Waiting.get;
import static io.reactivelock.fencing.r2dbc.FencedPool.request;
import static org.assertj.core.api.Assertions.assertThat;

import io.r2dbc.postgresql.api.PostgresTransactionDefinition;
import io.r2dbc.spi.Connection;
import io.r2dbc.spi.ConnectionFactory;
import io.reactivelock.Lease;
import io.reactivelock.LockClient;
import io.reactivelock.testkit.InMemoryLockBackend;
import io.reactivelock.testservers.PgBouncer;
import io.reactivelock.testservers.PgBouncerExtension;
import io.reactivelock.testservers.PostgresServer;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import reactor.core.publisher.Mono;

@Tag("full")
@DisplayName("E2: an advance leaves its flush to the commit only if a transaction that may write follows at once")
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class OneFlushTest {
    private static final String FLUSHED = "SELECT (pg_current_wal_flush_lsn() - '0/0')::bigint";
    private static final String LOGGED = "SELECT (pg_current_wal_insert_lsn() - '0/0')::bigint";

    private final PostgresServer server = StoppedWalWriter.startServer();
    private final Database database = Database.create(server);
    private final StoppedWalWriter writer = StoppedWalWriter.of(database);
    private final LockClient locks = LockClient.create(InMemoryLockBackend.create());

    enum Form {
        LOCK_AND_WRITE,
        LOCK_ALL_AND_WRITE,
        FENCED_TRANSACTION,
        WRITE_INSIDE_WITH_LOCK,
        FENCED_READ_ONLY_TRANSACTION,
        FENCED_AUTO_COMMIT
    }

    @AfterAll
    void stop() {
        try (server;
                writer) {
            locks.close().block(PATIENCE);
        }
    }

    @ParameterizedTest
    @EnumSource(names = {"LOCK_AND_WRITE", "LOCK_ALL_AND_WRITE", "FENCED_TRANSACTION"})
    void onlyTheCommitOfALockedTransactionFlushes(Form form) {
        assertOneFlush(form, database.factory());
    }

    @ParameterizedTest
    @EnumSource(names = {"LOCK_AND_WRITE", "FENCED_TRANSACTION"})
    @ExtendWith(PgBouncerExtension.class)
    void onlyTheCommitFlushesBehindPgBouncer(Form form) {
        try (PgBouncer bouncer = PgBouncer.start(server, database.schema(), "transaction")) {
            assertOneFlush(
                    form, database.factory("127.0.0.1", bouncer.port(), Map.of("preparedStatementCacheQueries", 0)));
        }
    }

    @ParameterizedTest
    @EnumSource(names = {"WRITE_INSIDE_WITH_LOCK", "FENCED_READ_ONLY_TRANSACTION", "FENCED_AUTO_COMMIT"})
    void anyOtherAdvanceFlushesBeforeTheFirstRead(Form form) {
        long before = database.number(FLUSHED);

        long atFirstRead =
                get(run(form, FencedPool.of(database.factory()), Database.resource(), OneFlushTest::flushed));

        assertThat(atFirstRead).isGreaterThan(before);
    }

    /** The first call creates the fence, and the second raises it. */
    private void assertOneFlush(Form form, ConnectionFactory factory) {
        FencedPool pool = FencedPool.of(factory);
        String name = Database.resource();
        for (int call = 0; call < 2; call++) {
            long flushed = database.number(FLUSHED);
            long fence = database.highest(name);
            Mono<Void> inspect = GuardContract.blocking(() -> {
                assertThat(database.highest(name)).as("the committed fence").isGreaterThan(fence);
                assertThat(database.number(FLUSHED)).isEqualTo(flushed);
            });

            long logged = get(run(
                    form,
                    pool,
                    name,
                    connection -> Database.run(connection, "INSERT INTO log (resource) VALUES ('" + name + "')")
                            .then(inspect)
                            .then(Database.query(connection, LOGGED).single())));

            assertThat(database.number(FLUSHED)).isGreaterThan(logged);
        }
    }

    private Mono<Long> run(Form form, FencedPool pool, String name, Function<Connection, Mono<Long>> work) {
        R2dbcFencingGuard guard = pool.guard();
        Function<Function<Lease, Mono<Long>>, Mono<Long>> locked =
                call -> Mono.usingWhen(Mono.just(pool.acquire(locks, request(name))), call, Lease::release);
        return switch (form) {
            case LOCK_AND_WRITE -> guard.lockAndWrite(locks, request(name), work);
            case LOCK_ALL_AND_WRITE -> guard.lockAllAndWrite(locks, List.of(request(name), request(name + "2")), work);
            case WRITE_INSIDE_WITH_LOCK -> guard.withLock(locks, request(name), lease -> guard.write(work));
            case FENCED_TRANSACTION -> locked.apply(lease -> pool.inTransaction(lease, work));
            case FENCED_AUTO_COMMIT -> locked.apply(lease -> pool.onConnection(lease, work));
            case FENCED_READ_ONLY_TRANSACTION ->
                locked.apply(lease -> pool.onConnection(
                        lease,
                        it -> Mono.from(it.beginTransaction(PostgresTransactionDefinition.mutability(false)))
                                .then(work.apply(it))
                                .delayUntil(read -> it.commitTransaction())));
        };
    }

    private static Mono<Long> flushed(Connection connection) {
        return Mono.defer(() -> Database.query(connection, FLUSHED).single());
    }
}
