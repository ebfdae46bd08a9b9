package io.reactivelock.fencing.r2dbc;

import static io.reactivelock.Waiting.PATIENCE;
import static io.reactivelock.fencing.r2dbc.FencedPool.request;
import static org.assertj.core.api.Assertions.assertThat;

import io.r2dbc.spi.Connection;
import io.r2dbc.spi.ConnectionFactory;
import io.reactivelock.FencingToken;
import io.reactivelock.Lease;
import io.reactivelock.LockClient;
import io.reactivelock.fencing.StaleTokenException;
import io.reactivelock.testservers.PostgresCopy;
import io.reactivelock.testservers.PostgresServer;
import io.reactivelock.testservers.TcpProxy;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.EnumMap;
import java.util.Map;
import java.util.Objects;
import java.util.function.Function;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import reactor.core.publisher.Mono;

/**
 * A holder advances without a flush and reads. The server then fails and loses that advance, so the earlier holder can
 * overwrite what was read. If any later call repeated the advance, the holder would write on an outdated read.
 */
@Tag("long")
@DisplayName("E2, E11: a token that has advanced without a flush never advances again")
class LostAdvanceTest {
    private static final FencingToken EARLIER = Database.token(33);

    /** What a holder does after the failure. */
    enum Call {
        ADVANCE,
        ADVANCE_OF_SEVERAL,
        WRITE,
        WRITE_ONCE,
        CHECK,
        CHECK_OF_SEVERAL,
        UPDATE,
        FENCED_TRANSACTION,
        FENCED_AUTO_COMMIT,
        NESTED_WITH_LOCK,
        NESTED_LOCK_AND_WRITE,
        WRITE_UNDER_ANOTHER_LOCK
    }

    /** Each history has a holder for each call, and all of them share one failure of the server. */
    private enum History {
        KEPT,
        KEPT_FOR_A_SECOND_POOL,
        KEPT_FOR_ANOTHER_DATABASE,
        LOST,
        LOST_WITH_ITS_NEW_FENCE,
        LOST_FOR_A_SECOND_POOL
    }

    private record Holding(Lease lease, FencedPool pool) {}

    @Nested
    class AfterACrash extends Scenarios {
        @Override
        PostgresServer start() {
            return StoppedWalWriter.startServer();
        }

        @Override
        Runnable stopSaving(Database primary, TcpProxy endpoint) {
            closing(StoppedWalWriter.of(primary));
            return primary.server()::restart;
        }
    }

    @Nested
    @Tag("nightly")
    class OnAPromotedSynchronousStandby extends Scenarios {
        private TcpProxy replication;
        private PostgresCopy standby;

        @Override
        PostgresServer start() {
            return PostgresServer.start(Map.of("synchronous_standby_names", "standby", "synchronous_commit", "local"));
        }

        @Override
        void startSaving(Database primary) {
            replication = closing(TcpProxy.to(primary.host(), primary.port()));
            standby = closing(PostgresCopy.following(primary.server(), replication.host(), replication.port()));
            primary.await(
                    "SELECT count(*) FROM pg_stat_replication WHERE sync_state = 'sync' AND state = 'streaming'", 1);
            primary.execute("ALTER ROLE CURRENT_USER SET synchronous_commit = 'on'");
        }

        @Override
        Runnable stopSaving(Database primary, TcpProxy endpoint) {
            replication.close();
            return () -> {
                standby.promote();
                endpoint.moveTo("127.0.0.1", standby.port());
            };
        }
    }

    @TestInstance(TestInstance.Lifecycle.PER_CLASS)
    abstract static class Scenarios {
        private final Deque<AutoCloseable> resources = new ArrayDeque<>();
        private final Map<History, Map<Call, Holding>> holdings = new EnumMap<>(History.class);
        private final ForgetfulBackend backend = new ForgetfulBackend(true);
        private final LockClient locks = GuardContract.withoutExpiry(backend);
        private FencedPool secondPool;
        private FencedPool anotherDatabase;

        abstract PostgresServer start();

        /** Makes each commit that waits survive the failure. */
        void startSaving(Database primary) {}

        /** Makes the failure lose all later commits that do not wait, and returns that failure. */
        abstract Runnable stopSaving(Database primary, TcpProxy endpoint);

        final <T extends AutoCloseable> T closing(T resource) {
            resources.push(resource);
            return resource;
        }

        @BeforeAll
        void loseTheAdvances() {
            Database database = Database.create(closing(start()));
            TcpProxy endpoint = closing(TcpProxy.to(database.host(), database.port()));
            secondPool = FencedPool.of(database.factory(endpoint.host(), endpoint.port()));
            anotherDatabase = FencedPool.of(database.another().factory(endpoint.host(), endpoint.port()));
            startSaving(database);
            backend.counter.set(EARLIER.value());
            for (Call call : Call.values()) {
                secondPool
                        .guard()
                        .advance(Map.of(
                                name(History.LOST, call), EARLIER, name(History.LOST_FOR_A_SECOND_POOL, call), EARLIER))
                        .block(PATIENCE);
            }
            Function<Connection, Mono<Void>> write =
                    it -> FencedPool.transaction(it, same -> Database.run(it, insert("before the failure")));
            Function<Connection, Mono<Void>> read = it -> Mono.from(it.beginTransaction())
                    .then(Mono.defer(() -> Database.run(it, "SELECT FROM balance")))
                    .then(Mono.defer(() -> Mono.from(it.rollbackTransaction())));

            hold(
                    database,
                    endpoint,
                    write,
                    History.KEPT,
                    History.KEPT_FOR_A_SECOND_POOL,
                    History.KEPT_FOR_ANOTHER_DATABASE);
            Runnable failure = stopSaving(database, endpoint);
            hold(
                    database,
                    endpoint,
                    read,
                    History.LOST,
                    History.LOST_WITH_ITS_NEW_FENCE,
                    History.LOST_FOR_A_SECOND_POOL);
            failure.run();
        }

        private void hold(
                Database database, TcpProxy endpoint, Function<Connection, Mono<Void>> first, History... histories) {
            for (History history : histories) {
                FencedPool pool = FencedPool.of(database.factory(endpoint.host(), endpoint.port()));
                for (Call call : Call.values()) {
                    Lease lease =
                            pool.acquire(locks, request(name(history, call)).reentrant());
                    pool.onConnection(lease, first).block(PATIENCE);
                    assertThat(database.highest(lease.name()))
                            .isEqualTo(lease.token().value());
                    holdings.computeIfAbsent(history, none -> new EnumMap<>(Call.class))
                            .put(call, new Holding(lease, pool));
                }
            }
        }

        @AfterAll
        void stop() throws Exception {
            locks.close().block(PATIENCE);
            for (AutoCloseable resource : resources) {
                resource.close();
            }
        }

        @ParameterizedTest
        @EnumSource
        void failsAfterTheEarlierHolderHasWrittenAgain(Call call) {
            Holding holding = holding(History.LOST, call);

            assertFails(call, holding.lease(), holding.pool(), EARLIER.value());
        }

        @ParameterizedTest
        @EnumSource
        void failsIfItsNewFenceIsLost(Call call) {
            Holding holding = holding(History.LOST_WITH_ITS_NEW_FENCE, call);

            assertFails(call, holding.lease(), holding.pool(), 0);
        }

        @ParameterizedTest
        @EnumSource
        void failsThroughASecondPool(Call call) {
            assertFails(call, holding(History.LOST_FOR_A_SECOND_POOL, call).lease(), secondPool, EARLIER.value());
        }

        @ParameterizedTest
        @EnumSource
        void succeedsIfACommittedWriteHasSavedTheAdvance(Call call) {
            Holding holding = holding(History.KEPT, call);

            assertSucceeds(call, holding.lease(), holding.pool());
            assertSucceeds(call, holding(History.KEPT_FOR_A_SECOND_POOL, call).lease(), secondPool);
        }

        /** An explicit check and a single statement need an advance in their database first. */
        @ParameterizedTest
        @EnumSource(
                names = {"CHECK", "CHECK_OF_SEVERAL", "UPDATE"},
                mode = EnumSource.Mode.EXCLUDE)
        void advancesInAnotherDatabaseWhileTheFirstHasTheAdvance(Call call) {
            assertSucceeds(
                    call, holding(History.KEPT_FOR_ANOTHER_DATABASE, call).lease(), anotherDatabase);
        }

        private void assertFails(Call call, Lease lease, FencedPool pool, long fence) {
            assertThat(fence(pool, lease)).as("the fence after the failure").isEqualTo(fence);
            if (fence != 0) {
                pool.guard()
                        .write(lease.name(), EARLIER, it -> Database.run(it, insert("the earlier holder")))
                        .block(PATIENCE);
            }

            assertThat(GuardContract.failure(run(call, lease, pool)))
                    .isInstanceOf(StaleTokenException.class)
                    .hasMessageContainingAll(lease.name(), "has lost its advance", "acquire the lock again");

            assertThat(fence(pool, lease)).isEqualTo(fence);
            assertThat(written(pool, lease)).isZero();
        }

        private void assertSucceeds(Call call, Lease lease, FencedPool pool) {
            run(call, lease, pool).block(PATIENCE);

            assertThat(fence(pool, lease)).isEqualTo(lease.token().value());
            assertThat(written(pool, lease)).isEqualTo(call == Call.ADVANCE || call == Call.ADVANCE_OF_SEVERAL ? 0 : 1);
        }

        private Mono<Void> run(Call call, Lease lease, FencedPool pool) {
            R2dbcFencingGuard guard = pool.guard();
            String name = lease.name();
            FencingToken token = lease.token();
            String other = name + " and another";
            FencingToken ofOther = Database.token(1);
            Map<String, FencingToken> both = Map.of(name, token, other, ofOther);
            Function<Connection, Mono<Void>> work = connection -> Database.run(connection, insert(name));
            Mono<Void> result = switch (call) {
                case ADVANCE -> guard.advance(name, token);
                case ADVANCE_OF_SEVERAL -> guard.advance(both);
                case WRITE -> guard.write(name, token, work);
                case WRITE_ONCE -> guard.writeOnce(name, token, "pay", work);
                case CHECK -> pool.afterCheck(it -> guard.check(it, name, token), work);
                case CHECK_OF_SEVERAL ->
                    guard.advance(other, ofOther).then(pool.afterCheck(it -> guard.check(it, both), work));
                case UPDATE -> guard.update(name, token, insert(name), it -> it).then();
                case FENCED_TRANSACTION -> pool.inTransaction(lease, work);
                case FENCED_AUTO_COMMIT -> pool.onConnection(lease, work);
                case NESTED_WITH_LOCK -> guard.withLock(locks, request(name).reentrant(), nested -> guard.write(work));
                case NESTED_LOCK_AND_WRITE ->
                    guard.lockAndWrite(locks, request(name).reentrant(), work);
                case WRITE_UNDER_ANOTHER_LOCK -> guard.lockAndWrite(locks, request(other), work);
            };
            return result.contextWrite(lease::putInto);
        }

        private Holding holding(History history, Call call) {
            return Objects.requireNonNull(
                    Objects.requireNonNull(holdings.get(history)).get(call));
        }

        private static String name(History history, Call call) {
            return history + " " + call;
        }

        private static String insert(String name) {
            return "INSERT INTO log (resource) VALUES ('" + name + "')";
        }

        private static long fence(FencedPool pool, Lease lease) {
            return number(pool.factory(), "SELECT coalesce(max(token), 0) FROM fencing_guard", lease);
        }

        private static long written(FencedPool pool, Lease lease) {
            return number(pool.factory(), "SELECT count(*) FROM log", lease);
        }

        private static long number(ConnectionFactory factory, String query, Lease lease) {
            String sql = query + " WHERE resource = '" + lease.name() + "'";
            return Mono.usingWhen(
                            factory.create(), it -> Database.query(it, sql).single(), Connection::close)
                    .blockOptional(PATIENCE)
                    .orElseThrow();
        }
    }
}
