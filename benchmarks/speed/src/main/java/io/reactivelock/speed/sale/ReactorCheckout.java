package io.reactivelock.speed.sale;

import io.r2dbc.pool.ConnectionPool;
import io.r2dbc.spi.Connection;
import io.r2dbc.spi.Result;
import io.reactivelock.LockClient;
import io.reactivelock.fencing.r2dbc.R2dbcFencingGuard;
import io.reactivelock.postgresql.PostgresLockBackend;
import io.reactivelock.redis.RedisLockBackend;
import io.reactivelock.speed.harness.BenchmarkException;
import io.reactivelock.speed.subject.MeasuredLock;
import io.reactivelock.speed.subject.MeasuredLock.HeldLock;
import io.reactivelock.speed.subject.Redisson;
import io.reactivelock.speed.subject.Subject;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import java.util.function.Supplier;
import org.redisson.RedissonFencedLock;
import org.redisson.api.RedissonClient;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;

/**
 * Sales with Reactor on R2DBC.
 *
 * @param pool the pool, which closes with this checkout
 * @param sale sells an item, and emits one value as its confirmation
 * @param closeLocks closes the lock client
 */
record ReactorCheckout(ConnectionPool pool, Function<Order, Mono<?>> sale, Runnable closeLocks) implements Checkout {
    private static final String UPSERT_FENCE = "INSERT INTO own_fence AS fence VALUES ($1, $2)"
            + " ON CONFLICT (id) DO UPDATE SET token = $2 WHERE fence.token <= $2";

    static Checkout redisson(Servers servers) {
        ConnectionPool pool = servers.r2dbcPool();
        ItemTable.Sql sql = ItemTable.PLAIN.sql(servers.product());
        MeasuredLock locks = Subject.REDISSON.open(servers.redis(), Subject.LEASE_TIME);
        return new ReactorCheckout(
                pool, order -> locked(locks, order, transaction(pool, sql, order.item())), locks::close);
    }

    /** Uses Redisson's fenced lock, and checks its token with a hand-written upsert. It needs PostgreSQL. */
    static Checkout redissonFenced(Servers servers) {
        ConnectionPool pool = servers.r2dbcPool();
        ItemTable.Sql sql = ItemTable.PLAIN.sql(servers.product());
        FencedLocks locks = new FencedLocks(servers);
        Function<Order, Mono<?>> sale = order -> locks.withLock(
                order,
                token -> transaction(pool, tx -> upsertFence(tx, order, token).then(sell(tx, sql, order.item()))));
        return new ReactorCheckout(pool, sale, locks.redisson()::shutdown);
    }

    static Checkout redissonTwice(Servers servers) {
        ConnectionPool pool = servers.r2dbcPool();
        ItemTable.Sql sql = ItemTable.PLAIN.sql(servers.product());
        MeasuredLock locks = Subject.REDISSON.open(servers.redis(), Subject.LEASE_TIME);
        return new ReactorCheckout(
                pool,
                order -> locked(locks, order.otherLock(), locked(locks, order, transaction(pool, sql, order.item()))),
                locks::close);
    }

    /** Like {@link #redissonFenced}, with two locks and two upserts. */
    static Checkout redissonFencedTwice(Servers servers) {
        ConnectionPool pool = servers.r2dbcPool();
        ItemTable.Sql sql = ItemTable.PLAIN.sql(servers.product());
        FencedLocks locks = new FencedLocks(servers);
        Function<Order, Mono<?>> sale = order -> locks.withLock(
                order.otherLock(),
                first -> locks.withLock(
                        order,
                        second -> transaction(
                                pool,
                                tx -> upsertFence(tx, order.otherLock(), first)
                                        .then(upsertFence(tx, order, second))
                                        .then(sell(tx, sql, order.item())))));
        return new ReactorCheckout(pool, sale, locks.redisson()::shutdown);
    }

    private record FencedLocks(RedissonClient redisson, AtomicLong threads) {
        FencedLocks(Servers servers) {
            this(Redisson.client(servers.redis(), Subject.LEASE_TIME), new AtomicLong());
        }

        Mono<Long> withLock(Order order, Function<Long, Mono<Long>> work) {
            // Only the class takes a thread id, without which two chains on one thread would both own the lock.
            RedissonFencedLock lock = (RedissonFencedLock) redisson.getFencedLock(order.lockName());
            long thread = threads.incrementAndGet();
            return Mono.usingWhen(
                    Mono.fromCompletionStage(() -> lock.tryLockAndGetTokenAsync(
                                    Subject.WAIT_TIME.toMillis(), Redisson.RENEWED, TimeUnit.MILLISECONDS, thread))
                            .single(),
                    work,
                    token -> Mono.fromCompletionStage(() -> lock.unlockAsync(thread)));
        }
    }

    static Checkout lockAllAndWrite(Servers servers) {
        ConnectionPool pool = servers.r2dbcPool();
        ItemTable.Sql sql = ItemTable.PLAIN.sql(servers.product());
        LockClient locks = inRedis(servers);
        R2dbcFencingGuard guard = servers.product().guard(pool);
        return of(
                pool,
                locks,
                order -> guard.lockAllAndWrite(
                        locks,
                        List.of(order.otherLock().request(), order.request()),
                        tx -> sell(tx, sql, order.item())));
    }

    static Checkout unfenced(Servers servers) {
        ConnectionPool pool = servers.r2dbcPool();
        ItemTable.Sql sql = ItemTable.PLAIN.sql(servers.product());
        LockClient locks = inRedis(servers);
        return of(pool, locks, order -> locks.withLock(order.request(), lease -> transaction(pool, sql, order.item())));
    }

    static Checkout twoCalls(Servers servers) {
        ConnectionPool pool = servers.r2dbcPool();
        ItemTable.Sql sql = ItemTable.PLAIN.sql(servers.product());
        LockClient locks = inRedis(servers);
        R2dbcFencingGuard guard = servers.product().guard(pool);
        return of(
                pool,
                locks,
                order -> guard.withLock(
                        locks, order.request(), lease -> guard.write(tx -> sell(tx, sql, order.item()))));
    }

    static Checkout lockAndWrite(Servers servers) {
        return oneCall(servers, servers.r2dbcPool(), inRedis(servers));
    }

    static Checkout sameDatabase(Servers servers) {
        ConnectionPool pool = servers.r2dbcPool();
        return oneCall(
                servers,
                pool,
                LockClient.create(PostgresLockBackend.create(pool).replyTimeout(Servers.REPLY_TIMEOUT)));
    }

    private static Checkout oneCall(Servers servers, ConnectionPool pool, LockClient locks) {
        ItemTable.Sql sql = ItemTable.PLAIN.sql(servers.product());
        R2dbcFencingGuard guard = servers.product().guard(pool);
        return of(pool, locks, order -> guard.lockAndWrite(locks, order.request(), tx -> sell(tx, sql, order.item())));
    }

    private static Checkout of(ConnectionPool pool, LockClient locks, Function<Order, Mono<?>> sale) {
        return new ReactorCheckout(pool, sale, () -> locks.close().block());
    }

    private static LockClient inRedis(Servers servers) {
        return LockClient.create(RedisLockBackend.create(servers.redis()));
    }

    static Mono<Long> locked(MeasuredLock locks, Order order, Mono<Long> work) {
        return Mono.usingWhen(locks.acquire(order.lockName()), held -> work, HeldLock::release);
    }

    private static Mono<Long> transaction(ConnectionPool pool, ItemTable.Sql sql, int item) {
        return transaction(pool, tx -> sell(tx, sql, item));
    }

    private static Mono<Long> transaction(ConnectionPool pool, Function<Connection, Mono<Long>> work) {
        return Mono.usingWhen(
                pool.create(),
                tx -> Mono.from(tx.beginTransaction()).then(work.apply(tx)).delayUntil(rows -> tx.commitTransaction()),
                Connection::close);
    }

    private static Mono<Void> upsertFence(Connection tx, Order order, long token) {
        return Flux.defer(() -> tx.createStatement(UPSERT_FENCE)
                        .bind(0, order.lockId())
                        .bind(1, token)
                        .execute())
                .concatMap(Result::getRowsUpdated)
                .filter(rows -> rows == 1)
                .switchIfEmpty(Mono.error(() -> new BenchmarkException("The token " + token + " is stale.")))
                .then();
    }

    private static Mono<Long> sell(Connection tx, ItemTable.Sql sql, int item) {
        return Flux.defer(() -> tx.createStatement(sql.read()).bind(0, item).execute())
                .concatMap(result -> result.map(row -> Objects.requireNonNull(row.get(0, Long.class))))
                .single()
                .flatMapMany(stock -> tx.createStatement(sql.write())
                        .bind(0, stock - 1)
                        .bind(1, item)
                        .execute())
                .concatMap(Result::getRowsUpdated)
                .single();
    }

    @Override
    public long sell(List<Supplier<Order>> buyers, BooleanSupplier another) {
        return Objects.requireNonNull(Flux.fromIterable(buyers)
                .filter(buyer -> another.getAsBoolean())
                .flatMap(buyer -> Mono.defer(() -> sale.apply(buyer.get())).repeat(another))
                .count()
                .block());
    }

    @Override
    public void close() {
        closeLocks.run();
        pool.close().block();
    }
}
