package io.reactivelock.speed.sale;

import io.reactivelock.pgguard.VertxFencingGuard;
import io.reactivelock.redis.RedisLockBackend;
import io.reactivelock.speed.subject.Redisson;
import io.reactivelock.speed.subject.Subject;
import io.reactivelock.vertx.VertxLockClient;
import io.vertx.core.Context;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.Vertx;
import io.vertx.pgclient.PgBuilder;
import io.vertx.pgclient.PgConnectOptions;
import io.vertx.sqlclient.Pool;
import io.vertx.sqlclient.PoolOptions;
import io.vertx.sqlclient.SqlClient;
import io.vertx.sqlclient.SqlResult;
import io.vertx.sqlclient.Tuple;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BooleanSupplier;
import java.util.function.IntFunction;
import org.redisson.api.RLock;
import org.redisson.api.RedissonClient;

/**
 * Sales on one event loop, with the Vert.x client for PostgreSQL.
 *
 * @param context the event loop; its Vertx and pool close with this checkout
 * @param sale sells an item
 * @param closeLocks closes the lock client
 */
record VertxCheckout(Context context, IntFunction<Future<?>> sale, Runnable closeLocks) implements Checkout {
    /** Each sale passes Redisson its own thread id, because all sales run on one thread. */
    static Checkout redisson(Servers servers) {
        Context context = Vertx.vertx().getOrCreateContext();
        Pool pool = pool(context.owner(), servers);
        RedissonClient redisson = Redisson.client(servers.redis(), Subject.LEASE_TIME);
        AtomicLong threads = new AtomicLong();
        IntFunction<Future<?>> sale = item -> {
            RLock lock = redisson.getLock(Items.lockName(item));
            long thread = threads.incrementAndGet();
            return Future.fromCompletionStage(lock.lockAsync(thread), context)
                    .compose(held -> pool.withTransaction(tx -> sell(tx, item))
                            .eventually(() -> Future.fromCompletionStage(lock.unlockAsync(thread), context)));
        };
        return new VertxCheckout(context, sale, redisson::shutdown);
    }

    static Checkout lockAndWrite(Servers servers) {
        Vertx vertx = Vertx.vertx();
        VertxLockClient locks = VertxLockClient.create(vertx, RedisLockBackend.create(servers.redis()));
        locks.connect().await();
        VertxFencingGuard guard = VertxFencingGuard.create(pool(vertx, servers));
        return new VertxCheckout(
                vertx.getOrCreateContext(),
                item -> guard.lockAndWrite(locks, Items.request(item), tx -> sell(tx, item)),
                () -> locks.close().await());
    }

    private static Pool pool(Vertx vertx, Servers servers) {
        return PgBuilder.pool()
                .connectingTo(PgConnectOptions.fromUri(servers.postgresUri().toString())
                        .setCachePreparedStatements(true))
                .with(new PoolOptions().setMaxSize(Servers.CONNECTIONS))
                .using(vertx)
                .build();
    }

    private static Future<Integer> sell(SqlClient tx, int item) {
        return tx.preparedQuery(Items.READ)
                .execute(Tuple.of(item))
                .map(rows -> rows.iterator().next().getLong(0))
                .compose(stock -> tx.preparedQuery(Items.WRITE).execute(Tuple.of(stock - 1, item)))
                .map(SqlResult::rowCount);
    }

    @Override
    public long sell(List<Integer> buyers, BooleanSupplier another) {
        long confirmed = 0;
        List<Future<Long>> ends =
                buyers.stream().map(item -> startBuyer(item, another)).toList();
        for (Future<Long> end : ends) {
            confirmed += end.await();
        }
        return confirmed;
    }

    private Future<Long> startBuyer(int item, BooleanSupplier another) {
        Promise<Long> end = Promise.promise();
        context.runOnContext(nothing -> buy(item, another, 0, end));
        return end.future();
    }

    private void buy(int item, BooleanSupplier another, long confirmed, Promise<Long> end) {
        if (another.getAsBoolean()) {
            sale.apply(item).onComplete(sold -> buy(item, another, confirmed + 1, end), end::fail);
        } else {
            end.complete(confirmed);
        }
    }

    @Override
    public void close() {
        closeLocks.run();
        context.owner().close().await();
    }
}
