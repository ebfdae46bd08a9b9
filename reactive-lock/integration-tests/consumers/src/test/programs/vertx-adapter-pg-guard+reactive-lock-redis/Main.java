import io.reactivelock.LockRequest;
import io.reactivelock.pgguard.VertxFencingGuard;
import io.reactivelock.redis.RedisLockBackend;
import io.reactivelock.vertx.VertxLockClient;
import io.vertx.core.Vertx;
import io.vertx.pgclient.PgBuilder;
import io.vertx.pgclient.PgConnectOptions;
import io.vertx.sqlclient.Pool;
import io.vertx.sqlclient.Tuple;
import java.time.Duration;

class Main {
    public static void main(String[] arguments) throws Exception {
        LockRequest request = LockRequest.of("item:42").waitTime(Duration.ofMinutes(2)); // includes connecting
        Vertx vertx = Vertx.vertx();
        Pool pool = PgBuilder.pool()
                .connectingTo(PgConnectOptions.fromUri(System.getenv("POSTGRESQL").substring("r2dbc:".length())))
                .using(vertx)
                .build();
        VertxLockClient locks = VertxLockClient.create(vertx, RedisLockBackend.create(System.getenv("REDIS")));
        VertxFencingGuard guard = VertxFencingGuard.create(pool);
        guard.createSchema()
                .compose(done -> pool.query("CREATE TABLE vertx_stock AS SELECT 42 AS item, 7 AS units").execute())
                .compose(done -> guard.withLock(locks, request, lease -> guard.update(
                        lease.name(), lease.token(), "UPDATE vertx_stock SET units = units - 1 WHERE item = $1", Tuple.of(42))))
                .onSuccess(rows -> System.out.println("held item:42, sold " + rows))
                        .toCompletionStage()
                .toCompletableFuture()
                .get();
        vertx.close().toCompletionStage().toCompletableFuture().get();
        System.exit(0);
    }
}
