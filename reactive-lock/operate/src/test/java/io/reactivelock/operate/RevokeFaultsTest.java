package io.reactivelock.operate;

import static io.reactivelock.Waiting.PATIENCE;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.lettuce.core.RedisClient;
import io.r2dbc.pool.ConnectionPool;
import io.r2dbc.spi.Connection;
import io.reactivelock.fencing.FencingGuardException;
import io.reactivelock.fencing.FencingGuardOptions;
import io.reactivelock.fencing.StaleTokenException;
import io.reactivelock.fencing.r2dbc.Database;
import io.reactivelock.fencing.r2dbc.R2dbcFencingGuard;
import io.reactivelock.operate.InterruptedOperator.Fault;
import io.reactivelock.operate.RevokeStep.Kind;
import io.reactivelock.postgresql.PostgresLockBackend;
import io.reactivelock.redis.RedisLockBackend;
import io.reactivelock.spi.ListedHold;
import io.reactivelock.spi.LockBackend;
import io.reactivelock.testservers.PostgresExtension;
import io.reactivelock.testservers.RedisExtension;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestFactory;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Revocations on real servers, with locks in Redis and in PostgreSQL, and the fence in PostgreSQL. */
@Tag("full")
class RevokeFaultsTest {
    @RegisterExtension
    static final RedisExtension REDIS = new RedisExtension();

    @RegisterExtension
    static final PostgresExtension POSTGRES = new PostgresExtension();

    private static final List<String> PROTOCOL = List.of("inspect", "fenceOff", "revoke", "release", "inspect");

    private static Database database;
    private static ConnectionPool pool;
    private static R2dbcFencingGuard guard;
    private static RedisClient lettuce;
    private static LockBackend redis;
    private static PostgresLockBackend postgres;

    @BeforeAll
    static void open() {
        database = Database.create(POSTGRES.server());
        pool = database.pool(4);
        guard = R2dbcFencingGuard.create(
                pool, FencingGuardOptions.defaults().replyTimeout(PATIENCE).lockTimeout(Duration.ofMinutes(1)));
        lettuce = RedisClient.create(REDIS.server().uri());
        redis = RedisLockBackend.create(lettuce);
        postgres = PostgresLockBackend.create(pool, database.factory()).replyTimeout(Duration.ofMinutes(1));
        postgres.createSchema().block(PATIENCE);
    }

    @AfterAll
    static void close() {
        redis.close().then(postgres.close()).then(pool.close()).block(PATIENCE);
        lettuce.shutdown(Duration.ofMillis(1), Duration.ofSeconds(10));
    }

    @TestFactory
    @DisplayName("O5: a crash or a lost message at any step frees no lock before its fence, and a repeat finishes")
    Stream<DynamicTest> survivesAFaultAtEachStep() {
        return Stream.of(redis, postgres)
                .flatMap(backend -> Stream.of(Fault.values())
                        .flatMap(fault -> IntStream.range(0, PROTOCOL.size())
                                .mapToObj(step -> DynamicTest.dynamicTest(
                                        "%s: %s at request %d, %s"
                                                .formatted(
                                                        backend.getClass().getSimpleName(),
                                                        fault,
                                                        step + 1,
                                                        PROTOCOL.get(step)),
                                        () -> revokeWith(backend, step, fault)))));
    }

    private static void revokeWith(LockBackend backend, int step, Fault fault) {
        Scene scene = Scene.held(backend);
        guard.advance(scene.name(), scene.token()).block(PATIENCE);
        InterruptedOperator operator = new InterruptedOperator(backend, guard, step, fault);
        List<Kind> steps = Scene.kinds(operator.revoke(scene.revocation().withoutWaiting()));

        if (fault == Fault.LOST_REQUEST || fault == Fault.LOST_REPLY) {
            assertThat(steps).containsExactly(Kind.FENCED, Kind.TAKEN_OVER, Kind.RELEASED, Kind.CHECKED);
            assertThat(operator.requests).hasSize(PROTOCOL.size() + 1);
        } else {
            assertThat(operator.requests).isEqualTo(PROTOCOL.subList(0, step + 1));
            List<String> done = PROTOCOL.subList(0, fault == Fault.CRASH_AFTER ? step + 1 : step);
            assertThat(isStale(scene)).isEqualTo(done.contains("fenceOff"));
            assertThat(hold(backend, scene).map(ListedHold::isRevoked))
                    .isEqualTo(done.contains("release") ? Optional.empty() : Optional.of(done.contains("revoke")));

            assertThat(Scene.kinds(operations(backend).revoke(scene.revocation().withoutWaiting())))
                    .endsWith(done.contains("release") ? Kind.ENDED : Kind.RELEASED, Kind.CHECKED);
        }

        assertThat(hold(backend, scene)).isEmpty();
        assertThat(isStale(scene)).isTrue();
        assertThat(backend.release(scene.name(), scene.token().holder()).block(PATIENCE))
                .isFalse();
        assertThat(isStale(Scene.held(backend, scene.name()))).isFalse();
    }

    @Test
    @DisplayName("O5: a holder in the middle of a write keeps its lock, and the revocation fails as transient")
    void freesNothingDuringAWrite() {
        Scene scene = Scene.held(redis);
        guard.advance(scene.name(), scene.token()).block(PATIENCE);
        R2dbcFencingGuard impatient =
                R2dbcFencingGuard.create(pool, FencingGuardOptions.defaults().lockTimeout(Duration.ofMillis(50)));
        Connection writer = database.begin("READ COMMITTED");
        try {
            guard.check(writer, scene.name(), scene.token()).block(PATIENCE);
            assertThatThrownBy(
                            () -> Scene.kinds(operations(redis).guard(impatient).revoke(scene.revocation())))
                    .isInstanceOfSatisfying(
                            FencingGuardException.class,
                            failure -> assertThat(failure.kind()).isEqualTo(FencingGuardException.Kind.TRANSIENT));
            assertThat(hold(redis, scene).map(ListedHold::holder))
                    .contains(scene.token().holder());
        } finally {
            Database.close(writer);
        }
    }

    private static LockOperations operations(LockBackend backend) {
        return LockOperations.create(backend).guard(guard).timeout(PATIENCE);
    }

    private static Optional<ListedHold> hold(LockBackend backend, Scene scene) {
        return operations(backend)
                .inspect(scene.name())
                .map(lock -> lock.holds().get(0))
                .blockOptional(PATIENCE);
    }

    private static boolean isStale(Scene scene) {
        return Boolean.TRUE.equals(guard.advance(scene.name(), scene.token())
                .thenReturn(false)
                .onErrorReturn(StaleTokenException.class, true)
                .block(PATIENCE));
    }
}
