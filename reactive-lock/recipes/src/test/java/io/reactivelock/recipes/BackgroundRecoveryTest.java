package io.reactivelock.recipes;

import static io.reactivelock.Waiting.PATIENCE;
import static io.reactivelock.Waiting.waitUntil;

import io.lettuce.core.AclSetuserArgs;
import io.lettuce.core.KillArgs;
import io.lettuce.core.RedisClient;
import io.lettuce.core.api.sync.RedisCommands;
import io.lettuce.core.protocol.CommandType;
import io.r2dbc.spi.Connection;
import io.r2dbc.spi.ConnectionFactories;
import io.reactivelock.Lease;
import io.reactivelock.LockClient;
import io.reactivelock.LockClientOptions;
import io.reactivelock.LockRequest;
import io.reactivelock.postgresql.PostgresLockBackend;
import io.reactivelock.redis.RedisLockBackend;
import io.reactivelock.spi.LockBackend;
import io.reactivelock.testkit.FaultyLockBackend;
import io.reactivelock.testkit.LockOperation;
import io.reactivelock.testservers.PostgresServer;
import io.reactivelock.testservers.RedisServer;
import java.time.Duration;
import java.util.Deque;
import java.util.Objects;
import java.util.concurrent.ConcurrentLinkedDeque;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import reactor.core.Disposable;
import reactor.core.Disposables;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;
import reactor.core.scheduler.Schedulers;

/**
 * Applies the faults that administrators, migrations and failovers cause, and repairs each after the application has
 * lost its leases.
 */
@Tag("nightly")
@DisplayName("G9: an election and a schedule recover after")
class BackgroundRecoveryTest {
    /**
     * Starts an election and a job, breaks their store for longer than a lease, and asserts that both run after the
     * repair.
     */
    private static void survives(LockBackend backend, Runnable fault, Runnable repair) {
        FaultyLockBackend counted = FaultyLockBackend.around(backend, Schedulers.parallel());
        LockClient locks = LockClient.create(
                counted, LockClientOptions.defaults().backOff(Duration.ofMillis(5), Duration.ofMillis(100)));
        LockRequest terms = LockRequest.of("election").leaseTime(Duration.ofSeconds(2));
        Deque<Lease> led = new ConcurrentLinkedDeque<>();
        AtomicInteger runs = new AtomicInteger();
        Disposable both = Disposables.composite(
                LeaderElection.create(locks, "one").campaign(terms).subscribe(led::add),
                LockedJob.create(locks, terms.name("job"), "one")
                        .every(Duration.ofMillis(100), lease -> Mono.fromRunnable(runs::incrementAndGet))
                        .subscribe());
        waitUntil(() -> !led.isEmpty() && runs.get() > 0);

        fault.run();
        Objects.requireNonNull(led.peekLast()).lost().block(PATIENCE);
        for (LockOperation asked : new LockOperation[] {LockOperation.ENQUEUE, LockOperation.TRY_ACQUIRE}) {
            counted.whenCalled(asked, counted.calls(asked) + 3).block(PATIENCE);
        }
        repair.run();
        int before = runs.get();
        waitUntil(() -> Objects.requireNonNull(led.peekLast()).isValid() && runs.get() > before);
        both.dispose();
        locks.close().block(PATIENCE);
    }

    @Nested
    @DisplayName("PostgreSQL")
    class OnPostgres {
        private static final String END_SESSIONS =
                "SELECT count(pg_terminate_backend(pid)) FROM pg_stat_activity WHERE usename = 'shop'";

        private final PostgresServer server = PostgresServer.start();
        private final Connection admin = Objects.requireNonNull(
                Mono.from(ConnectionFactories.get(server.r2dbcUrl()).create()).block(PATIENCE));

        private void run(String sql) {
            Flux.from(admin.createStatement(sql).execute())
                    .flatMap(result -> result.map(row -> 1))
                    .blockLast(PATIENCE);
        }

        private PostgresLockBackend backend(String user) {
            return PostgresLockBackend.create(
                    ConnectionFactories.get(server.r2dbcUrl().replace("postgres@", user + "@")));
        }

        private void createSchema() {
            PostgresLockBackend owner = backend("postgres").replyTimeout(PATIENCE);
            owner.createSchema().then(owner.close()).block(PATIENCE);
            run("GRANT ALL ON ALL TABLES IN SCHEMA public TO shop");
        }

        @BeforeEach
        void prepare() {
            run("CREATE ROLE shop LOGIN");
            createSchema();
        }

        @AfterEach
        void close() {
            server.close();
        }

        private void survives(String fault, String repair) {
            BackgroundRecoveryTest.survives(backend("shop"), () -> run(fault), () -> run(repair));
        }

        @Test
        @DisplayName("a refused login")
        void recoversFromARefusedLogin() {
            survives("ALTER ROLE shop NOLOGIN; " + END_SESSIONS, "ALTER ROLE shop LOGIN");
        }

        @Test
        @DisplayName("missing tables and functions")
        void recoversFromMissingTables() {
            BackgroundRecoveryTest.survives(
                    backend("shop"),
                    () -> run("DROP SCHEMA public CASCADE; CREATE SCHEMA public; GRANT ALL ON SCHEMA public TO PUBLIC"),
                    this::createSchema);
        }

        @Test
        @DisplayName("a failover to a server that is read-only at first")
        void recoversFromAReadOnlyServer() {
            survives(
                    "ALTER ROLE shop SET default_transaction_read_only = on; " + END_SESSIONS,
                    "ALTER ROLE shop RESET default_transaction_read_only; " + END_SESSIONS);
        }

        @Test
        @DisplayName("an unknown SQLSTATE")
        void recoversFromAnUnknownSqlState() {
            run("CREATE FUNCTION refuse() RETURNS trigger LANGUAGE plpgsql AS"
                    + " $$BEGIN RAISE 'unheard of' USING ERRCODE = 'ZZ999'; END$$");
            survives(
                    "CREATE TRIGGER refuse BEFORE INSERT OR UPDATE ON reactive_lock EXECUTE FUNCTION refuse()",
                    "DROP TRIGGER refuse ON reactive_lock");
        }
    }

    @Nested
    @DisplayName("Redis")
    class OnRedis {
        private final RedisServer server = RedisServer.start();
        private final RedisClient client = RedisClient.create(server.uri());
        private final RedisCommands<String, String> admin = client.connect().sync();

        @BeforeEach
        void prepare() {
            admin.aclSetuser("shop", all().on());
        }

        private static AclSetuserArgs all() {
            return AclSetuserArgs.Builder.addPassword("secret")
                    .allKeys()
                    .allChannels()
                    .allCommands();
        }

        @AfterEach
        void close() {
            client.shutdown(Duration.ofMillis(1), Duration.ofSeconds(2));
            server.close();
        }

        private void survives(Runnable fault, Runnable repair) {
            BackgroundRecoveryTest.survives(
                    RedisLockBackend.create(server.uri().replace("redis://", "redis://shop:secret@")), fault, repair);
        }

        private void endConnections() {
            admin.clientKill(KillArgs.Builder.typeNormal().skipme());
            admin.clientKill(KillArgs.Builder.typePubsub());
        }

        @Test
        @DisplayName("a refused login")
        void recoversFromARefusedLogin() {
            survives(
                    () -> {
                        admin.aclSetuser("shop", AclSetuserArgs.Builder.off());
                        endConnections();
                    },
                    () -> admin.aclSetuser("shop", AclSetuserArgs.Builder.on()));
        }

        @Test
        @DisplayName("a missing right")
        void recoversFromAMissingPermission() {
            survives(
                    () -> admin.aclSetuser(
                            "shop",
                            AclSetuserArgs.Builder.removeCommand(CommandType.EVALSHA)
                                    .removeCommand(CommandType.EVAL)),
                    () -> admin.aclSetuser("shop", all()));
        }

        @Test
        @DisplayName("a failover to a replica that becomes the master late")
        void recoversFromALatePromotion() {
            survives(
                    () -> {
                        admin.replicaof(server.host(), server.port()); // a replica of itself never syncs
                        endConnections();
                    },
                    admin::replicaofNoOne);
        }
    }
}
