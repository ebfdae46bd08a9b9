package io.reactivelock.generated.surroundings;

import io.reactivelock.LockClient;
import io.reactivelock.LockRequest;
import io.reactivelock.fencing.FencingGuardOptions;
import io.reactivelock.generated.Patience;
import io.reactivelock.pgguard.VertxFencingGuard;
import io.reactivelock.spi.LockBackend;
import io.reactivelock.vertx.VertxLockClient;
import io.vertx.core.Future;
import io.vertx.mysqlclient.MySQLBuilder;
import io.vertx.mysqlclient.MySQLConnectOptions;
import io.vertx.mysqlclient.SslMode;
import io.vertx.pgclient.PgBuilder;
import io.vertx.pgclient.PgConnectOptions;
import io.vertx.sqlclient.ClientBuilder;
import io.vertx.sqlclient.Pool;
import io.vertx.sqlclient.PoolOptions;
import io.vertx.sqlclient.SqlConnection;
import java.util.function.Consumer;
import java.util.function.Function;

/** A pool of Vert.x, whose locked transactions belong to the guard. */
final class VertxInstance implements Instance.Bare {
    private final Site site;
    private final Pool pool;

    VertxInstance(Site site) {
        Pool opened = client(site)
                .with(new PoolOptions().setMaxSize(POOL_SIZE).setConnectionTimeout((int) Patience.LIMIT.toSeconds()))
                .using(site.servers().vertx())
                .build();
        site.closeLater(() -> Patience.await("the end of a pool", opened.close()));
        this.site = site;
        this.pool = opened;
    }

    private static ClientBuilder<Pool> client(Site site) {
        return site.isPostgres()
                ? PgBuilder.pool()
                        .connectingTo(PgConnectOptions.fromUri("postgresql://" + site.location())
                                .setUseLayer7Proxy(site.sharesSessions()))
                : MySQLBuilder.pool()
                        .connectingTo(MySQLConnectOptions.fromUri("mysql://" + site.location())
                                .setPassword("")
                                .setSslMode(SslMode.DISABLED));
    }

    @Override
    public void transaction(Consumer<Session> work) {
        runIn(pool::withTransaction, work);
    }

    private static void runIn(
            Function<Function<SqlConnection, Future<Boolean>>, Future<Boolean>> transaction, Consumer<Session> work) {
        ReactiveTransaction.run(
                work,
                lend -> transaction
                        .apply(connection -> Future.fromCompletionStage(lend.apply(session(connection))))
                        .toCompletionStage()
                        .toCompletableFuture());
    }

    private static Session session(SqlConnection connection) {
        return sql -> Patience.await("a statement", connection.query(sql).execute()).stream()
                .map(row -> String.valueOf(row.getValue(0)))
                .toList();
    }

    /** No lock store runs on a pool of Vert.x. */
    @Override
    public LockBackend lockStore() {
        return new R2dbcInstance(site).lockStore();
    }

    @Override
    public Instance fenced(LockClient locks, FencingGuardOptions options) {
        VertxLockClient client = VertxLockClient.create(site.servers().vertx(), locks);
        VertxFencingGuard guard = VertxFencingGuard.create(pool, options);
        return new Instance() {
            @Override
            public void transaction(Consumer<Session> work) {
                runIn(pool::withTransaction, work);
            }

            @Override
            public void locked(LockRequest lock, Consumer<Session> work) {
                runIn(body -> guard.lockAndWrite(client, lock, body), work);
            }

            @Override
            public void verifySchema() {
                Patience.await("the check of the schema", guard.verifySchema());
            }
        };
    }
}
