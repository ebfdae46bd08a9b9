package io.reactivelock.generated.surroundings;

import io.r2dbc.pool.ConnectionPool;
import io.r2dbc.pool.ConnectionPoolConfiguration;
import io.r2dbc.spi.Connection;
import io.r2dbc.spi.ConnectionFactories;
import io.reactivelock.LockClient;
import io.reactivelock.LockRequest;
import io.reactivelock.fencing.FencingGuardOptions;
import io.reactivelock.fencing.r2dbc.R2dbcFencingGuard;
import io.reactivelock.fencing.r2dbc.internal.CheckedConnections;
import io.reactivelock.generated.Patience;
import io.reactivelock.mysql.MySqlLockBackend;
import io.reactivelock.postgresql.PostgresLockBackend;
import io.reactivelock.spi.LockBackend;
import java.util.function.Consumer;
import java.util.function.UnaryOperator;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;

/** r2dbc-pool, whose connections are fenced as in the reactive starter. */
final class R2dbcInstance implements Instance.Bare {
    private final ConnectionPool pool;
    private final boolean isPostgres;

    R2dbcInstance(Site site) {
        ConnectionPool opened =
                new ConnectionPool(ConnectionPoolConfiguration.builder(ConnectionFactories.get(site.r2dbcUrl()))
                        .initialSize(POOL_SIZE)
                        .maxSize(POOL_SIZE)
                        .build());
        site.closeLater(() -> Patience.await("the end of a pool", opened.disposeLater()));
        Patience.await("the connections of a pool", opened.warmup());
        this.pool = opened;
        this.isPostgres = site.isPostgres();
    }

    @Override
    public void transaction(Consumer<Session> work) {
        runOn(pool.create(), UnaryOperator.identity(), work);
    }

    private static void runOn(Mono<Connection> borrow, UnaryOperator<Mono<Void>> scope, Consumer<Session> work) {
        ReactiveTransaction.run(
                work,
                lend -> scope.apply(Mono.usingWhen(
                                borrow,
                                connection -> Mono.from(connection.beginTransaction())
                                        .then(Mono.fromFuture(() -> lend.apply(session(connection)), true))
                                        .then(Mono.defer(() -> Mono.from(connection.commitTransaction()))),
                                Connection::close))
                        .toFuture());
    }

    private static Session session(Connection connection) {
        return sql -> Patience.await(
                "a statement",
                Flux.from(connection.createStatement(sql).execute())
                        .concatMap(result -> result.map(row -> String.valueOf(row.get(0))))
                        .collectList());
    }

    @Override
    public LockBackend lockStore() {
        return isPostgres
                ? PostgresLockBackend.create(pool).replyTimeout(Patience.LIMIT)
                : MySqlLockBackend.create(pool).replyTimeout(Patience.LIMIT);
    }

    @Override
    public Instance fenced(LockClient locks, FencingGuardOptions options) {
        CheckedConnections checked = new CheckedConnections(pool, context -> null);
        R2dbcFencingGuard guard = R2dbcFencingGuard.create(pool, options);
        return new Instance() {
            @Override
            public void transaction(Consumer<Session> work) {
                runOn(checked.create(pool.create()), UnaryOperator.identity(), work);
            }

            @Override
            public void locked(LockRequest lock, Consumer<Session> work) {
                runOn(checked.create(pool.create()), body -> guard.withLock(locks, lock, lease -> body), work);
            }

            @Override
            public void verifySchema() {
                Patience.await("the check of the schema", guard.verifySchema());
            }
        };
    }
}
