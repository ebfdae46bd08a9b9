package io.reactivelock.speed.database;

import io.r2dbc.pool.ConnectionPool;
import io.reactivelock.LockClient;
import io.reactivelock.LockRequest;
import io.reactivelock.fencing.r2dbc.R2dbcFencingGuard;
import io.reactivelock.postgresql.PostgresLockBackend;
import io.reactivelock.redis.RedisLockBackend;
import java.time.Duration;
import org.HdrHistogram.Histogram;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;

/** Sequential fenced purchases. Each acquires the lock, writes through the guard and releases the lock. */
final class Purchases implements AutoCloseable {
    private static final int ITEMS = 64;

    private final Histogram nanos = new Histogram(Duration.ofMinutes(1).toNanos(), 3);
    private final ConnectionPool pool;
    private final LockClient locks;
    private final R2dbcFencingGuard guard;

    private Purchases(ConnectionPool pool, LockClient locks) {
        this.pool = pool;
        this.locks = locks;
        this.guard = R2dbcFencingGuard.create(pool);
    }

    /** Keeps the lock and the guard in one database. */
    static Purchases inOneDatabase(String url) {
        ConnectionPool pool = DatabaseLock.pool(url);
        PostgresLockBackend backend = PostgresLockBackend.create(pool);
        backend.createSchema().block();
        return new Purchases(pool, LockClient.create(backend)).withItems();
    }

    /** Keeps the lock in Redis and the guard in PostgreSQL. */
    static Purchases inRedisAndPostgres(String redis, String url) {
        return new Purchases(DatabaseLock.pool(url), LockClient.create(RedisLockBackend.create(redis))).withItems();
    }

    private Purchases withItems() {
        guard.createSchema().block();
        Mono.usingWhen(
                        pool.create(),
                        connection -> Flux.just(
                                        "CREATE TABLE IF NOT EXISTS item (name text PRIMARY KEY, sold bigint NOT NULL)",
                                        "INSERT INTO item SELECT 'item:' || i, 0 FROM generate_series(0, " + (ITEMS - 1)
                                                + ") AS i ON CONFLICT DO NOTHING")
                                .concatMap(
                                        sql -> connection.createStatement(sql).execute())
                                .concatMap(result -> result.getRowsUpdated())
                                .then(),
                        connection -> connection.close())
                .block();
        return this;
    }

    void time(int times) {
        for (int i = 0; i < times; i++) {
            String item = "item:" + i % ITEMS;
            long begun = System.nanoTime();
            guard.withLock(
                            locks,
                            LockRequest.of(item),
                            lease -> guard.update(
                                    "UPDATE item SET sold = sold + 1 WHERE name = $1", it -> it.bind(0, item)))
                    .block();
            nanos.recordValue(System.nanoTime() - begun);
        }
    }

    void forget() {
        nanos.reset();
    }

    double micros() {
        return nanos.getValueAtPercentile(50) / 1_000.0;
    }

    @Override
    public void close() {
        locks.close().block();
        pool.close().block();
    }
}
