package io.reactivelock.fencing.r2dbc;

import static io.reactivelock.Waiting.PATIENCE;
import static io.reactivelock.Waiting.waitUntil;
import static org.assertj.core.api.Assertions.assertThat;

import io.r2dbc.pool.ConnectionPool;
import io.r2dbc.pool.PoolMetrics;
import io.r2dbc.spi.Connection;
import io.reactivelock.Lease;
import io.reactivelock.LockClient;
import io.reactivelock.LockRequest;
import io.reactivelock.fencing.r2dbc.internal.CheckedConnections;
import io.reactivelock.testkit.InMemoryLockBackend;
import io.reactivelock.testservers.PostgresExtension;
import java.util.Objects;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import reactor.core.Disposable;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;
import reactor.core.scheduler.Schedulers;

/** Calls that have ended leave the queue of r2dbc-pool, which has no {@code maxAcquireTime} by default. (G7) */
class PoolQueueTest {
    @RegisterExtension
    static final PostgresExtension POSTGRES = new PostgresExtension();

    private final ConnectionPool pool = Database.create(POSTGRES.server()).pool(1);
    private final CheckedConnections fenced = new CheckedConnections(pool, context -> null);
    private final R2dbcFencingGuard guard = R2dbcFencingGuard.create(pool, GuardContract.PATIENT);
    private final LockClient locks = LockClient.create(InMemoryLockBackend.create());
    private final Lease lease = Objects.requireNonNull(
            locks.acquire(LockRequest.of("item").leaseTime(PATIENCE)).block(PATIENCE));

    @AfterEach
    void close() {
        locks.close().block(PATIENCE);
        pool.close().block(PATIENCE);
    }

    @ParameterizedTest
    @ValueSource(strings = {"guard", "fenced pool"})
    void aCancelledCallLeavesTheQueue(String caller) {
        guard.advance(lease.name(), lease.token()).block(PATIENCE);
        Connection busy = Objects.requireNonNull(pool.create().block(PATIENCE));
        Disposable waiting = call(caller).subscribe();
        waitUntil(() -> metrics().pendingAcquireSize() == 1);

        waiting.dispose();

        assertThat(metrics().pendingAcquireSize()).isZero();
        Mono.from(busy.close()).block(PATIENCE);
        call(caller).block(PATIENCE);
    }

    @ParameterizedTest
    @ValueSource(strings = {"guard", "fenced pool"})
    void aCancelThatRacesWithTheConnectionLeaksNothing(String caller) {
        guard.advance(lease.name(), lease.token()).block(PATIENCE);

        Flux.range(0, 2_000)
                .flatMap(i -> cancelSoon(call(caller).onErrorComplete().subscribe()), 4)
                .blockLast(PATIENCE);

        waitUntil(() -> metrics().acquiredSize() + metrics().pendingAcquireSize() == 0);
        call(caller).block(PATIENCE);
    }

    private static Mono<Void> cancelSoon(Disposable call) {
        return Mono.<Void>create(sink -> Schedulers.parallel()
                        .schedule(sink::success, ThreadLocalRandom.current().nextInt(500), TimeUnit.MICROSECONDS))
                .doOnSuccess(due -> call.dispose());
    }

    private Mono<?> call(String caller) {
        return caller.equals("guard")
                ? guard.highestToken(lease.name())
                : fenced.create(pool.create())
                        .flatMap(it -> Mono.from(it.close()))
                        .contextWrite(lease::putInto);
    }

    private PoolMetrics metrics() {
        return pool.getMetrics().orElseThrow();
    }
}
