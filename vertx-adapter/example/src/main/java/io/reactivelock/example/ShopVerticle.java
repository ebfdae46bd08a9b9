package io.reactivelock.example;

import io.reactivelock.LeaseLostException;
import io.reactivelock.LockRequest;
import io.reactivelock.pgguard.VertxFencingGuard;
import io.reactivelock.redis.RedisLockBackend;
import io.reactivelock.vertx.VertxLockClient;
import io.vertx.core.Future;
import io.vertx.core.VerticleBase;
import io.vertx.core.http.HttpServer;
import io.vertx.core.json.JsonObject;
import io.vertx.ext.web.Router;
import io.vertx.ext.web.RoutingContext;
import io.vertx.pgclient.PgBuilder;
import io.vertx.pgclient.PgConnectOptions;
import io.vertx.sqlclient.Pool;
import io.vertx.sqlclient.SqlConnection;
import io.vertx.sqlclient.Tuple;
import java.time.Duration;

/**
 * A verticle that sells items at {@code POST /items/:sku/purchase}. Sales of one item run one at a time across all
 * instances and processes. An undeploy closes its resources, fails waiting purchases and releases held locks.
 */
final class ShopVerticle extends VerticleBase {
    private final String redis;
    private final PgConnectOptions postgres;
    private final int port;
    private Pool pool;
    private VertxLockClient locks;
    private VertxFencingGuard guard;

    /**
     * @param redis the Redis URI
     * @param postgres the database's connect options
     * @param port the HTTP port, which several instances can share
     */
    @SuppressWarnings("NullAway.Init") // start() sets the other fields
    ShopVerticle(String redis, PgConnectOptions postgres, int port) {
        this.redis = redis;
        this.postgres = postgres;
        this.port = port;
    }

    @Override
    public Future<HttpServer> start() {
        pool = PgBuilder.pool()
                .connectingTo(new PgConnectOptions(postgres).setCachePreparedStatements(true))
                .using(vertx)
                .build();
        locks = VertxLockClient.create(vertx, RedisLockBackend.create(redis));
        guard = VertxFencingGuard.create(pool);

        Router router = Router.router(vertx);
        router.post("/items/:sku/purchase").handler(this::purchase);
        router.route().failureHandler(ShopVerticle::refuse);
        return vertx.createHttpServer().requestHandler(router).listen(port);
    }

    private void purchase(RoutingContext context) {
        String sku = context.pathParam("sku");
        sell(sku)
                .onSuccess(left -> context.json(new JsonObject().put("sku", sku).put("left", left)))
                .onFailure(context::fail);
    }

    private Future<Integer> sell(String sku) {
        LockRequest request =
                LockRequest.of("item:" + sku).leaseTime(Duration.ofSeconds(5)).waitTime(Duration.ofSeconds(2));
        return guard.withLock(locks, request, lease -> guard.write(lease, connection -> takeOne(connection, sku)));
    }

    /** Reads and then writes. The guard keeps other writers out in between, even if this process pauses. */
    private static Future<Integer> takeOne(SqlConnection connection, String sku) {
        return connection
                .preparedQuery("SELECT units FROM item WHERE sku = $1")
                .execute(Tuple.of(sku))
                .compose(rows -> {
                    if (rows.size() == 0) {
                        return Future.failedFuture(new Refusal(404, "there is no such item"));
                    }
                    int left = rows.iterator().next().getInteger(0) - 1;
                    if (left < 0) {
                        return Future.failedFuture(new Refusal(410, "sold out"));
                    }
                    return connection
                            .preparedQuery("UPDATE item SET units = $2 WHERE sku = $1")
                            .execute(Tuple.of(sku, left))
                            .map(left);
                });
    }

    private static void refuse(RoutingContext context) {
        Refusal refusal = Refusal.of(context.failure());
        // after a lost lease, the purchase may have committed, and a retry would repeat it
        if (refusal.status() == 503 && !(context.failure() instanceof LeaseLostException)) {
            context.response().putHeader("Retry-After", "1");
        }
        context.response().setStatusCode(refusal.status());
        context.json(new JsonObject().put("error", refusal.getMessage()));
    }
}
