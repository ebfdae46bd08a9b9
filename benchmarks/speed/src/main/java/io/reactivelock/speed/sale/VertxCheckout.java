package io.reactivelock.speed.sale;

import io.reactivelock.fencing.FencingGuardOptions;
import io.reactivelock.fencing.mutiny.MutinyFencingGuard;
import io.reactivelock.mutiny.MutinyLockClient;
import io.reactivelock.pgguard.VertxFencingGuard;
import io.reactivelock.redis.RedisLockBackend;
import io.reactivelock.speed.harness.Pools;
import io.reactivelock.speed.subject.Redisson;
import io.reactivelock.speed.subject.Subject;
import io.reactivelock.vertx.VertxLockClient;
import io.smallrye.mutiny.Uni;
import io.vertx.core.Context;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.Vertx;
import io.vertx.mutiny.sqlclient.SqlConnection;
import io.vertx.sqlclient.Pool;
import io.vertx.sqlclient.PoolOptions;
import io.vertx.sqlclient.SqlClient;
import io.vertx.sqlclient.SqlConnectOptions;
import io.vertx.sqlclient.SqlResult;
import io.vertx.sqlclient.Tuple;
import java.net.URI;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import java.util.function.Supplier;
import org.redisson.api.RLock;
import org.redisson.api.RedissonClient;

/**
 * Sales on one event loop, with the Vert.x client for the database or its Mutiny API.
 *
 * @param context the event loop; its Vertx and pool close with this checkout
 * @param sale sells an item
 * @param closeLocks closes the lock client
 */
record VertxCheckout(Context context, Function<Order, Future<?>> sale, Runnable closeLocks) implements Checkout {
    /** Each sale passes Redisson its own thread id, because all sales run on one thread. */
    static Checkout redisson(Servers servers) {
        Context context = Vertx.vertx().getOrCreateContext();
        Pool pool = pool(context.owner(), servers);
        RedissonClient redisson = Redisson.client(servers.redis(), Subject.LEASE_TIME);
        ItemTable.Sql sql = ItemTable.PLAIN.sql(servers.product());
        AtomicLong threads = new AtomicLong();
        Function<Order, Future<?>> sale = order -> {
            RLock lock = redisson.getLock(order.lockName());
            long thread = threads.incrementAndGet();
            return Future.fromCompletionStage(lock.lockAsync(thread), context)
                    .compose(held -> pool.withTransaction(tx -> sell(tx, sql, order.item()))
                            .eventually(() -> Future.fromCompletionStage(lock.unlockAsync(thread), context)));
        };
        return new VertxCheckout(context, sale, redisson::shutdown);
    }

    static Checkout lockAndWrite(Servers servers) {
        Vertx vertx = Vertx.vertx();
        VertxLockClient locks = VertxLockClient.create(vertx, RedisLockBackend.create(servers.redis()));
        locks.connect().await();
        Pool pool = pool(vertx, servers);
        VertxFencingGuard guard = servers.product() == Product.POSTGRESQL
                ? VertxFencingGuard.create(pool)
                : VertxFencingGuard.createForMySql(pool, FencingGuardOptions.defaults());
        ItemTable.Sql sql = ItemTable.PLAIN.sql(servers.product());
        return new VertxCheckout(
                vertx.getOrCreateContext(),
                order -> guard.lockAndWrite(locks, order.request(), tx -> sell(tx, sql, order.item())),
                () -> locks.close().await());
    }

    static Checkout mutiny(Servers servers) {
        Vertx vertx = Vertx.vertx();
        MutinyLockClient locks = MutinyLockClient.create(RedisLockBackend.create(servers.redis()));
        locks.connect().await().indefinitely();
        MutinyFencingGuard guard =
                MutinyFencingGuard.create(io.vertx.mutiny.sqlclient.Pool.newInstance(pool(vertx, servers)));
        ItemTable.Sql sql = ItemTable.PLAIN.sql(servers.product());
        Function<Order, Future<?>> sale = order ->
                Future.future(sold -> guard.lockAndWrite(locks, order.request(), tx -> sell(tx, sql, order.item()))
                        .subscribe()
                        .with(sold::complete, sold::fail));
        return new VertxCheckout(
                vertx.getOrCreateContext(), sale, () -> locks.close().await().indefinitely());
    }

    private static Pool pool(Vertx vertx, Servers servers) {
        URI uri = servers.databaseUri(); // its query has options that only R2DBC and JDBC know
        SqlConnectOptions options = SqlConnectOptions.fromUri(
                        uri.getScheme() + "://" + uri.getAuthority() + uri.getPath())
                .setCachePreparedStatements(true);
        return Pool.pool(vertx, options, new PoolOptions().setMaxSize(Pools.CONNECTIONS));
    }

    private static Future<Integer> sell(SqlClient tx, ItemTable.Sql sql, int item) {
        return tx.preparedQuery(sql.read())
                .execute(Tuple.of(item))
                .map(rows -> rows.iterator().next().getLong(0))
                .compose(stock -> tx.preparedQuery(sql.write()).execute(Tuple.of(stock - 1, item)))
                .map(SqlResult::rowCount);
    }

    /** The bindings for Vert.x 4 cannot run a query on Vert.x 5, so the statements use the underlying connection. */
    private static Uni<Integer> sell(SqlConnection tx, ItemTable.Sql sql, int item) {
        return Uni.createFrom()
                .emitter(sold -> sell(tx.getDelegate(), sql, item).onComplete(sold::complete, sold::fail));
    }

    @Override
    public long sell(List<Supplier<Order>> buyers, BooleanSupplier another) {
        long confirmed = 0;
        List<Future<Long>> ends =
                buyers.stream().map(buyer -> startBuyer(buyer, another)).toList();
        for (Future<Long> end : ends) {
            confirmed += end.await();
        }
        return confirmed;
    }

    private Future<Long> startBuyer(Supplier<Order> buyer, BooleanSupplier another) {
        Promise<Long> end = Promise.promise();
        context.runOnContext(nothing -> buy(buyer, another, 0, end));
        return end.future();
    }

    private void buy(Supplier<Order> buyer, BooleanSupplier another, long confirmed, Promise<Long> end) {
        if (another.getAsBoolean()) {
            sale.apply(buyer.get()).onComplete(sold -> buy(buyer, another, confirmed + 1, end), end::fail);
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
