package io.reactivelock.generated.cancellation;

import io.r2dbc.pool.ConnectionPool;
import io.r2dbc.pool.ConnectionPoolConfiguration;
import io.r2dbc.spi.Connection;
import io.r2dbc.spi.ConnectionFactories;
import io.r2dbc.spi.Result;
import io.reactivelock.LockClient;
import io.reactivelock.fencing.r2dbc.R2dbcFencingGuard;
import io.reactivelock.generated.Database;
import io.reactivelock.generated.Patience;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;

/** Plain R2DBC, with the guard's own transaction. */
final class R2dbcBank implements Bank {
    private final ConnectionPool pool;
    private final R2dbcFencingGuard guard;
    private final LockClient locks;

    R2dbcBank(Database database, LockClient locks) {
        this.pool = pool(database, 1);
        this.guard = R2dbcFencingGuard.create(pool, Patience.OPTIONS);
        this.locks = locks;
        Patience.await("the schema", guard.createSchema());
    }

    static ConnectionPool pool(Database database, int size) {
        return new ConnectionPool(ConnectionPoolConfiguration.builder(ConnectionFactories.get(database.r2dbcUrl()))
                .initialSize(size)
                .maxSize(size)
                .build());
    }

    @Override
    public Mono<Void> lockedTransfer(int id) {
        return guard.withLock(
                locks,
                ACCOUNT,
                lease -> guard.write(
                        lease.name(), lease.token(), tx -> insert(tx, id).then(insert(tx, id))));
    }

    @Override
    public Mono<Void> plainTransfer(int id, Mono<Void> pause) {
        return Mono.usingWhen(
                pool.create(),
                tx -> Mono.from(tx.beginTransaction())
                        .then(insert(tx, id))
                        .then(pause)
                        .then(insert(tx, id))
                        .then(Mono.defer(() -> Mono.from(tx.commitTransaction()))),
                Connection::close);
    }

    @Override
    public Mono<Void> autoCommitTransfer(int id) {
        return Mono.usingWhen(pool.create(), connection -> execute(connection, Bank.insertBoth(id)), Connection::close);
    }

    private static Mono<Void> insert(Connection connection, int id) {
        return execute(connection, Bank.insert(id));
    }

    static Mono<Void> execute(Connection connection, String sql) {
        return Flux.defer(() -> connection.createStatement(sql).execute())
                .concatMap(Result::getRowsUpdated)
                .then();
    }

    @Override
    public void close() {
        pool.disposeLater().subscribe();
    }
}
