package io.reactivelock.operate;

import static io.reactivelock.Waiting.PATIENCE;
import static org.assertj.core.api.Assertions.assertThat;

import io.lettuce.core.RedisClient;
import io.r2dbc.pool.ConnectionPool;
import io.reactivelock.FencingToken;
import io.reactivelock.Lease;
import io.reactivelock.LeaseLostException;
import io.reactivelock.LockClient;
import io.reactivelock.LockClientOptions;
import io.reactivelock.LockRequest;
import io.reactivelock.fencing.FencingGuardOptions;
import io.reactivelock.fencing.StaleTokenException;
import io.reactivelock.fencing.r2dbc.Database;
import io.reactivelock.fencing.r2dbc.R2dbcFencingGuard;
import io.reactivelock.operate.RevokeStep.Kind;
import io.reactivelock.postgresql.PostgresLockBackend;
import io.reactivelock.redis.RedisLockBackend;
import io.reactivelock.spi.ListedHold;
import io.reactivelock.spi.LockBackend;
import io.reactivelock.testservers.PostgresExtension;
import io.reactivelock.testservers.RedisExtension;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.BooleanSupplier;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.TestInfo;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;
import reactor.core.publisher.Sinks;
import reactor.core.scheduler.Schedulers;

/**
 * Revokes the lock of a holder that keeps writing to PostgreSQL. A write is late if it begins after the release. No
 * successor advances the fence before the last late write, so only the revocation can reject them.
 */
@Tag("full")
class LateWritesTest {
    @RegisterExtension
    static final PostgresExtension POSTGRES = new PostgresExtension();

    @RegisterExtension
    static final RedisExtension REDIS = new RedisExtension();

    private static final int WRITERS = 4;

    /** No renewal falls into a test, so the old holder never hears of its revocation. */
    private static final Duration LEASE_TIME = Duration.ofHours(1);

    private static Database database;
    private static ConnectionPool pool;
    private static RedisClient redis;
    private static R2dbcFencingGuard guard;

    private final LongAdder late = new LongAdder();
    private final LongAdder latePassed = new LongAdder();

    enum LockStore {
        REDIS,
        POSTGRESQL
    }

    @BeforeAll
    static void connect() {
        database = Database.create(POSTGRES.server());
        pool = database.pool(WRITERS + 4);
        redis = RedisClient.create(REDIS.server().uri());
        guard = R2dbcFencingGuard.create(
                pool,
                FencingGuardOptions.defaults()
                        .grants(1)
                        .replyTimeout(PATIENCE.multipliedBy(2))
                        .lockTimeout(PATIENCE)
                        .idleInTransactionTimeout(PATIENCE));
        PostgresLockBackend.create(pool).replyTimeout(PATIENCE).createSchema().block(PATIENCE);
    }

    @AfterEach
    void report(TestInfo test) {
        System.out.printf(
                "%s, %s: %d of %d late writes passed%n",
                test.getTestMethod().orElseThrow().getName(), test.getDisplayName(), latePassed.sum(), late.sum());
    }

    @AfterAll
    static void close() {
        pool.close().block(PATIENCE);
        redis.shutdown(Duration.ZERO, PATIENCE);
    }

    @ParameterizedTest(name = "{0}, {1} leases in a grant")
    @CsvSource({"REDIS, 1", "REDIS, 4", "POSTGRESQL, 1", "POSTGRESQL, 4"})
    @DisplayName("O4, O5: no late write passes, and no write commits after the fence")
    void noLateWritePasses(LockStore store, int leases) {
        revoke(store, leases, true, 2, 24);

        assertThat(latePassed.sum()).isZero();
    }

    @ParameterizedTest
    @EnumSource
    @Tag("nightly")
    @Timeout(1_800)
    @DisplayName("O4, O5: none of 10,000 late writes passes")
    void noneOfManyLateWritesPasses(LockStore store) {
        revoke(store, 1, true, 10, 500);
        revoke(store, 4, true, 10, 500);

        assertThat(late.sum()).isGreaterThanOrEqualTo(10_000);
        assertThat(latePassed.sum()).isZero();
    }

    @ParameterizedTest(name = "{0}, {1} leases in a grant")
    @CsvSource({"REDIS, 1", "REDIS, 4", "POSTGRESQL, 1", "POSTGRESQL, 4"})
    @DisplayName("O6, control: late writes pass if the revocation has no guard and does not wait")
    void lateWritesPassWithoutTheFence(LockStore store, int leases) {
        revoke(store, leases, false, 1, 24);

        assertThat(latePassed.sum()).isPositive();
    }

    private void revoke(LockStore store, int leases, boolean fenced, int revocations, int lateWritesEach) {
        LockBackend backend = store == LockStore.REDIS
                ? RedisLockBackend.create(redis)
                : PostgresLockBackend.create(pool).replyTimeout(PATIENCE);
        LockClient locks =
                LockClient.create(backend, LockClientOptions.defaults().localHandOff(leases, LEASE_TIME));
        LockOperations operations = LockOperations.create(backend).timeout(PATIENCE);
        try {
            for (int round = 0; round < revocations; round++) {
                OldHolder holder = new OldHolder(locks, leases, lateWritesEach);
                if (fenced) {
                    revokeFenced(operations.guard(guard), holder, round % 2 == 1);
                    guard.withLock(locks, holder.request, lease -> holder.update(lease.token()))
                            .block(PATIENCE);
                } else {
                    operations
                            .revoke(holder.revocation(operations).withoutWaiting())
                            .doOnNext(holder::note)
                            .blockLast(PATIENCE);
                    holder.awaitEnd();
                }
            }
        } finally {
            locks.close().block(PATIENCE);
        }
    }

    private void revokeFenced(LockOperations operations, OldHolder holder, boolean duringTransaction) {
        Revocation revocation = holder.revocation(operations).withoutWaiting();
        Sinks.Empty<Void> commit = Sinks.empty();
        Mono<Void> transaction = duringTransaction ? holder.openTransaction(commit.asMono()) : Mono.empty();
        CompletableFuture<Long> rowsAtFence = operations
                .revoke(revocation)
                .doOnNext(holder::note)
                .filter(step -> step.kind() == Kind.FENCED)
                .flatMap(step -> Mono.fromSupplier(holder::rows).subscribeOn(Schedulers.boundedElastic()))
                .single()
                .toFuture();
        if (duringTransaction) {
            database.awaitBlocked("UPDATE fencing_guard SET token", 1);
            assertThat(holder.steps).isEmpty();
            commit.tryEmitEmpty().orThrow();
        }
        Long committed = transaction.then(Mono.fromFuture(rowsAtFence)).block(PATIENCE);
        holder.awaitEnd();

        assertThat(holder.steps).containsExactly(Kind.FENCED, Kind.TAKEN_OVER, Kind.RELEASED, Kind.CHECKED);
        assertThat(holder.rows()).as("rows in the end, and at the fence").isEqualTo(committed);
    }

    /**
     * A client that writes under each lease of one grant. With several leases, it hands off once before the revocation,
     * and then to tokens that the guard has never seen.
     */
    private final class OldHolder {
        private final String name = Database.resource();
        private final LockRequest request =
                LockRequest.of(name).leaseTime(LEASE_TIME).waitTime(LEASE_TIME);
        private final List<Kind> steps = new CopyOnWriteArrayList<>();
        private final Set<Long> tokens = ConcurrentHashMap.newKeySet();
        private final Sinks.One<FencingToken> writing = Sinks.one();
        private final AtomicInteger started = new AtomicInteger();
        private final int leases;
        private final int lateWritesPerLease;
        private final CompletableFuture<Void> ended;
        private long reserved;

        OldHolder(LockClient locks, int leases, int lateWrites) {
            this.leases = leases;
            lateWritesPerLease = -Math.floorDiv(-lateWrites, Math.max(1, leases - 1));
            // a grant reserves one token for each waiter, so all of them queue behind an earlier grant
            Lease earlier = locks.acquire(request).blockOptional(PATIENCE).orElseThrow();
            ended = Flux.range(0, leases)
                    .flatMap(i -> locks.withLock(request, this::work).onErrorComplete(LeaseLostException.class))
                    .then()
                    .doOnError(writing::tryEmitError)
                    .toFuture();
            assertThat(earlier.release().block(PATIENCE)).isTrue();
        }

        private Mono<Void> work(Lease lease) {
            FencingToken token = lease.token();
            tokens.add(token.value());
            Mono<Void> advance = guard.advance(name, token).onErrorComplete(StaleTokenException.class);
            if (started.incrementAndGet() == 1 && leases > 1) {
                return advance.then(update(token));
            }
            AtomicInteger sent = new AtomicInteger();
            BooleanSupplier goesOn = () -> sent.get() < lateWritesPerLease;
            return advance.thenMany(Flux.range(0, WRITERS))
                    .flatMap(writer ->
                            Mono.defer(() -> attempt(token, writer, sent)).repeat(goesOn))
                    .then();
        }

        private Mono<Void> attempt(FencingToken token, int writer, AtomicInteger sent) {
            boolean isLate = steps.contains(Kind.RELEASED);
            if (isLate) {
                sent.incrementAndGet();
                late.increment();
            }
            Mono<Void> write = writer % 2 == 0
                    ? update(token)
                    : guard.write(name, token, connection -> Database.run(connection, insert()));
            return write.doOnSuccess(done -> {
                        latePassed.add(isLate ? 1 : 0);
                        writing.tryEmitValue(token);
                    })
                    .onErrorComplete(StaleTokenException.class);
        }

        Mono<Void> update(FencingToken token) {
            return guard.update(name, token, "INSERT INTO log (resource) VALUES ($1)", it -> it.bind(0, name))
                    .then();
        }

        /** Returns once a transaction has written, and commits it on the signal. */
        Mono<Void> openTransaction(Mono<Void> commit) {
            Sinks.Empty<Void> written = Sinks.empty();
            CompletableFuture<Void> transaction = guard.write(
                            name,
                            awaitWriting(),
                            connection -> Database.run(connection, insert())
                                    .doOnSuccess(done -> written.tryEmitEmpty())
                                    .then(commit))
                    .doOnError(written::tryEmitError)
                    .toFuture();
            written.asMono().block(PATIENCE);
            return Mono.fromFuture(transaction);
        }

        /** Reads the grant as an operator does, once its holder is writing. */
        Revocation revocation(LockOperations operations) {
            awaitWriting();
            ListedHold hold = operations
                    .inspect(name)
                    .blockOptional(PATIENCE)
                    .orElseThrow()
                    .holds()
                    .get(0);
            reserved = hold.token();
            return Revocation.of(name, hold.holder(), hold.token(), "it is stuck");
        }

        void note(RevokeStep step) {
            steps.add(step.kind());
        }

        void awaitEnd() {
            Mono.fromFuture(ended).block(PATIENCE);
            assertThat(tokens).as("tokens of the revoked grant").hasSize(leases).allMatch(token -> token <= reserved);
        }

        long rows() {
            return database.number("SELECT count(*) FROM log WHERE resource = '" + name + "'");
        }

        private FencingToken awaitWriting() {
            return writing.asMono().blockOptional(PATIENCE).orElseThrow();
        }

        private String insert() {
            return "INSERT INTO log (resource) VALUES ('" + name + "')";
        }
    }
}
