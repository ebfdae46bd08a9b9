package io.reactivelock.recipes;

import static io.reactivelock.Waiting.PATIENCE;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.lettuce.core.RedisClient;
import io.r2dbc.pool.ConnectionPool;
import io.r2dbc.pool.ConnectionPoolConfiguration;
import io.r2dbc.spi.Connection;
import io.r2dbc.spi.ConnectionFactories;
import io.reactivelock.FencingToken;
import io.reactivelock.LockBackendException.Kind;
import io.reactivelock.LockClient;
import io.reactivelock.LockClientOptions;
import io.reactivelock.LockRequest;
import io.reactivelock.LockTimeoutException;
import io.reactivelock.fencing.StaleTokenException;
import io.reactivelock.fencing.r2dbc.R2dbcFencingGuard;
import io.reactivelock.mysql.MySqlLockBackend;
import io.reactivelock.postgresql.PostgresLockBackend;
import io.reactivelock.redis.RedisLockBackend;
import io.reactivelock.spi.LockBackend;
import io.reactivelock.testkit.ContractTime;
import io.reactivelock.testkit.FaultyLockBackend;
import io.reactivelock.testkit.InMemoryLockBackend;
import io.reactivelock.testkit.LockFault;
import io.reactivelock.testkit.LockOperation;
import io.reactivelock.testservers.MySqlExtension;
import io.reactivelock.testservers.PostgresExtension;
import io.reactivelock.testservers.RedisExtension;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;
import reactor.core.Disposable;
import reactor.core.publisher.Mono;
import reactor.core.publisher.Sinks;
import reactor.test.scheduler.VirtualTimeScheduler;

/** Runs the contract of each recipe on each backend. */
class RecipesTest {
    interface AllRecipes extends LeaderElectionContract, MultiLockContract, LockedJobContract, PermitsRecipeContract {}

    @Nested
    class OnVirtualTime implements AllRecipes {
        private final VirtualTimeScheduler scheduler = VirtualTimeScheduler.create();
        private final LockBackend server = InMemoryLockBackend.create(scheduler);

        @Override
        public LockBackend backend() {
            return server;
        }

        @Override
        public ContractTime time() {
            return ContractTime.virtual(scheduler);
        }

        @Test
        @DisplayName("I5: all locks share one wait time")
        void allLocksShareOneDeadline() {
            LockClient others = LockClient.create(server, time().options());
            time().await(others.acquire(LockRequest.of("a").maxHold(Duration.ofSeconds(3))));
            time().await(others.acquire(LockRequest.of("b")));
            long start = time().nanos();
            Mono<Integer> work = MultiLock.of("a", "b")
                    .terms(LockRequest.of("any").waitTime(Duration.ofSeconds(5)))
                    .withLocks(LockClient.create(server, time().options()), held -> Mono.just(1));
            assertThatThrownBy(() -> time().await(work)).isInstanceOf(LockTimeoutException.class);
            assertThat(Duration.ofNanos(time().nanos() - start))
                    .isBetween(Duration.ofSeconds(5), Duration.ofMillis(5_100));
        }

        @Test
        @DisplayName("I2, B9: a write that is refused after the term has ended counts as a loss, not as a "
                + "failure of the work")
        void aLateRefusalIsALoss() {
            PausableScheduler threads = new PausableScheduler(scheduler);
            LockClient locks =
                    LockClient.create(server, LockClientOptions.defaults().scheduler(threads));
            Sinks.One<Integer> write = Sinks.one();
            AtomicInteger terms = new AtomicInteger();
            AtomicReference<Throwable> failure = new AtomicReference<>();
            LeaderElection.create(locks, "one")
                    .lead(
                            LockRequest.of("a"),
                            term -> terms.incrementAndGet() == 1 ? write.asMono() : Mono.<Integer>never())
                    .subscribe(value -> {}, failure::set);

            threads.pause();
            scheduler.advanceTimeBy(Duration.ofMinutes(1));
            write.tryEmitError(new IllegalStateException("stale"));
            threads.resume();
            scheduler.advanceTimeBy(Duration.ofSeconds(5));

            assertThat(failure).hasNullValue();
            assertThat(terms).hasValue(2);
        }

        @Test
        @DisplayName("I2, G9: a candidate survives a refused login or a missing table, and retries with back-off")
        void campaignsAfterRefusals() {
            FaultyLockBackend network = FaultyLockBackend.around(server, scheduler);
            LeaderElection election = LeaderElection.create(LockClient.create(network, time().options()), "one");
            AtomicInteger terms = new AtomicInteger();
            network.always(LockOperation.ENQUEUE, LockFault.refuse(Kind.PERMANENT));
            Disposable candidate = election.campaign(LockRequest.of("a").leaseTime(Duration.ofSeconds(20)))
                    .subscribe(term -> terms.incrementAndGet());
            scheduler.advanceTimeBy(Duration.ofMinutes(10));
            assertThat(network.calls(LockOperation.ENQUEUE)).isBetween(30L, 50L);

            network.heal();
            scheduler.advanceTimeBy(Duration.ofSeconds(20));
            assertThat(terms).hasValue(1);
            candidate.dispose();
        }

        @Test
        @DisplayName("I6: the job runs again after the minimum hold")
        void runsTheJobAgainAfterTheMinimumHold() {
            LockRequest terms = LockRequest.of("a").holdAtLeast(Duration.ofSeconds(20));
            LockedJob job = LockedJob.create(LockClient.create(server, time().options()), terms, "one");
            assertThat(time().await(job.skipIfHeld(lease -> Mono.just(true)).hasElement()))
                    .isTrue();
            scheduler.advanceTimeBy(Duration.ofSeconds(19));
            assertThat(time().await(job.skipIfHeld(lease -> Mono.just(true)).hasElement()))
                    .isFalse();
            scheduler.advanceTimeBy(Duration.ofSeconds(1));
            assertThat(time().await(job.skipIfHeld(lease -> Mono.just(true)).hasElement()))
                    .isTrue();
        }
    }

    @Nested
    @Tag("real-time")
    @Execution(ExecutionMode.CONCURRENT)
    @Tag("full")
    class OnRedis implements AllRecipes {
        @RegisterExtension
        static final RedisExtension REDIS = new RedisExtension();

        private static RedisClient client;

        @BeforeAll
        static void open() {
            client = RedisClient.create(REDIS.server().uri());
        }

        @AfterAll
        static void close() {
            client.shutdown(Duration.ofMillis(1), Duration.ofSeconds(2));
        }

        @Override
        public LockBackend backend() {
            return RedisLockBackend.create(client);
        }
    }

    @Nested
    @Tag("real-time")
    @Tag("nightly")
    @Execution(ExecutionMode.CONCURRENT)
    class OnMySql implements AllRecipes {
        @RegisterExtension
        static final MySqlExtension MYSQL = new MySqlExtension();

        private static ConnectionPool pool;

        @BeforeAll
        static void open() {
            pool = new ConnectionPool(ConnectionPoolConfiguration.builder(
                            ConnectionFactories.get(MYSQL.server().newDatabase().r2dbcMariadbUrl()))
                    .initialSize(0)
                    .maxSize(16)
                    .build());
            MySqlLockBackend.create(pool)
                    .replyTimeout(Duration.ofSeconds(30))
                    .createSchema()
                    .block(PATIENCE);
        }

        @AfterAll
        static void close() {
            pool.close().block(PATIENCE);
        }

        @Override
        public LockBackend backend() {
            return MySqlLockBackend.create(pool).replyTimeout(Duration.ofSeconds(20));
        }
    }

    @Nested
    @Tag("real-time")
    @Execution(ExecutionMode.CONCURRENT)
    @Tag("full")
    class OnPostgres implements AllRecipes {
        @RegisterExtension
        static final PostgresExtension POSTGRES = new PostgresExtension();

        private static ConnectionPool pool;

        @BeforeAll
        static void open() {
            pool = new ConnectionPool(ConnectionPoolConfiguration.builder(
                            ConnectionFactories.get(POSTGRES.server().r2dbcUrl()))
                    .initialSize(0)
                    .maxSize(16)
                    .build());
            PostgresLockBackend.create(pool)
                    .replyTimeout(Duration.ofSeconds(30))
                    .createSchema()
                    .block(PATIENCE);
        }

        @AfterAll
        static void close() {
            pool.close().block(PATIENCE);
        }

        @Override
        public LockBackend backend() {
            return PostgresLockBackend.create(pool).replyTimeout(Duration.ofSeconds(20));
        }

        @Test
        @DisplayName("I5, E15: a guard checks the tokens of all locks at once, and refuses earlier holders")
        void theGuardChecksAllTokensAtOnce() {
            R2dbcFencingGuard guard = R2dbcFencingGuard.create(pool);
            time().await(guard.createSchema().thenReturn(true));
            LockClient locks = LockClient.create(backend());
            MultiLock both = MultiLock.of("guarded:a", "guarded:b");
            Map<String, FencingToken> earlier = time().await(both.withLocks(locks, held -> Mono.just(held.tokens())));

            time().await(both.withLocks(
                    locks,
                    held -> guard.advance(held.tokens())
                            .then(inTransaction(guard, held.tokens()))
                            .thenReturn(true)));
            assertThatThrownBy(() -> time().await(inTransaction(guard, earlier).thenReturn(true)))
                    .isInstanceOf(StaleTokenException.class);
            time().await(locks.close().thenReturn(true));
        }

        private static Mono<Void> inTransaction(R2dbcFencingGuard guard, Map<String, FencingToken> tokens) {
            return Mono.usingWhen(
                    pool.create(),
                    connection -> Mono.from(connection.beginTransaction())
                            .then(guard.check(connection, tokens))
                            .then(Mono.from(connection.commitTransaction())),
                    Connection::close,
                    (connection, e) ->
                            Mono.from(connection.rollbackTransaction()).then(Mono.from(connection.close())),
                    Connection::close);
        }
    }
}
