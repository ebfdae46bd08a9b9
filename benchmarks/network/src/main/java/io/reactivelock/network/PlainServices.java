package io.reactivelock.network;

import io.r2dbc.pool.ConnectionPool;
import io.r2dbc.spi.Connection;
import io.r2dbc.spi.ConnectionFactories;
import io.r2dbc.spi.Result;
import io.r2dbc.spi.Statement;
import io.reactivelock.Lease;
import io.reactivelock.LockClient;
import io.reactivelock.LockRequest;
import io.reactivelock.fencing.r2dbc.R2dbcFencingGuard;
import io.reactivelock.pgguard.VertxFencingGuard;
import io.reactivelock.spi.LockBackend;
import io.reactivelock.vertx.VertxLockClient;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import io.vertx.core.VertxOptions;
import io.vertx.pgclient.PgConnectOptions;
import io.vertx.sqlclient.Pool;
import io.vertx.sqlclient.PoolOptions;
import io.vertx.sqlclient.SqlConnection;
import io.vertx.sqlclient.Tuple;
import java.time.Duration;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicInteger;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;

/** The applications that call the library themselves. */
final class PlainServices {

    /** Gives up a call of the control, which has no guard to end its waits. */
    private static final Duration CONTROL_PATIENCE = Duration.ofMinutes(2);

    private PlainServices() {}

    static ConnectionPool pool() {
        return (ConnectionPool) ConnectionFactories.get(Addresses.R2DBC);
    }

    static int borrowed(ConnectionPool pool) {
        return pool.getMetrics().orElseThrow().acquiredSize();
    }

    static Increments reactor(LockBackend store, Duration lease) {
        ConnectionPool pool = pool();
        LockClient locks = LockClient.create(store);
        R2dbcFencingGuard guard = R2dbcFencingGuard.create(pool);
        return new Increments(
                (id, counter) -> guard.lockAndWrite(
                                locks, request(counter, lease), connection -> increment(connection, id, counter))
                        .block(),
                () -> borrowed(pool));
    }

    /** The control ignores the loss of its lease, as does any holder that is paused before its write. */
    static Increments unguarded(LockBackend store, Duration lease) {
        ConnectionPool pool = pool();
        LockClient locks = LockClient.create(store);
        return new Increments(
                (id, counter) -> Mono.usingWhen(
                                locks.acquire(request(counter, lease)),
                                held -> Mono.usingWhen(
                                                pool.create(),
                                                connection -> increment(connection, id, counter),
                                                Connection::close)
                                        .timeout(CONTROL_PATIENCE),
                                Lease::release)
                        .block(),
                () -> 0);
    }

    private static LockRequest request(String counter, Duration lease) {
        return LockRequest.of(counter).leaseTime(lease);
    }

    private static Mono<Long> increment(Connection connection, String id, String counter) {
        return increment(connection, id, counter, Increments.THINKING);
    }

    static Mono<Long> increment(Connection connection, String id, String counter, Duration thinking) {
        return Flux.from(statement(connection, Increments.READ, counter).execute())
                .concatMap(result -> result.map(row -> Objects.requireNonNull(row.get(0, Long.class)) + 1))
                .single()
                .delayElement(thinking)
                .delayUntil(next -> write(connection, Increments.WRITE, next, counter))
                .delayUntil(next -> write(connection, Increments.NOTE, id, counter, next));
    }

    private static Flux<Long> write(Connection connection, String sql, Object... values) {
        return Flux.from(statement(connection, sql, values).execute()).concatMap(Result::getRowsUpdated);
    }

    private static Statement statement(Connection connection, String sql, Object... values) {
        Statement statement = connection.createStatement(sql);
        for (int i = 0; i < values.length; i++) {
            statement.bind(i, values[i]);
        }
        return statement;
    }

    /** This pool does not show its borrowers, so the works that have not ended stand for them. */
    static Increments vertx(LockBackend store, Duration lease) {
        Vertx vertx = Vertx.vertx(new VertxOptions().setEventLoopPoolSize(1));
        VertxLockClient locks = VertxLockClient.create(vertx, LockClient.create(store));
        VertxFencingGuard guard = VertxFencingGuard.create(
                Pool.pool(vertx, PgConnectOptions.fromUri(Addresses.VERTX), new PoolOptions()));
        AtomicInteger working = new AtomicInteger();
        return new Increments(
                (id, counter) -> guard.lockAndWrite(locks, request(counter, lease), connection -> {
                            working.incrementAndGet();
                            return increment(vertx, connection, id, counter)
                                    .onComplete(end -> working.decrementAndGet());
                        })
                        .await(),
                working::get);
    }

    private static Future<?> increment(Vertx vertx, SqlConnection connection, String id, String counter) {
        return connection
                .preparedQuery(Increments.READ)
                .execute(Tuple.of(counter))
                .map(rows -> rows.iterator().next().getLong(0) + 1)
                .compose(next -> vertx.timer(Increments.THINKING.toMillis()).map(next))
                .compose(next -> connection
                        .preparedQuery(Increments.WRITE)
                        .execute(Tuple.of(next, counter))
                        .compose(written ->
                                connection.preparedQuery(Increments.NOTE).execute(Tuple.of(id, counter, next))));
    }
}
