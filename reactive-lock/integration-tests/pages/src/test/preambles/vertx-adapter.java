import io.lettuce.core.RedisClient;
import io.lettuce.core.resource.ClientResources;
import io.reactivelock.*;
import io.reactivelock.idempotency.IdempotencyOptions;
import io.reactivelock.operate.LockOperations;
import io.reactivelock.operate.page.LockPage;
import io.reactivelock.pgguard.VertxFencingGuard;
import io.reactivelock.pgguard.VertxOnce;
import io.reactivelock.pgguard.reactor.ReactorFencingGuard;
import io.reactivelock.redis.RedisLockBackend;
import io.reactivelock.spi.LockBackend;
import io.reactivelock.vertx.*;
import io.reactivelock.vertx.idempotency.*;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import io.vertx.ext.web.Router;
import io.vertx.pgclient.PgBuilder;
import io.vertx.pgclient.PgConnectOptions;
import io.vertx.sqlclient.Pool;
import io.vertx.sqlclient.Tuple;

abstract class Preamble {
    Vertx vertx;
    Router router;
    Pool database;
    LockBackend backend;
    VertxFencingGuard guard;
    FencingToken token;
    Order order;

    abstract Future<Receipt> charge(Order order);

    abstract Future<Order> readOrder();
}

record Order(String id, long amount) {}

record Receipt(String operation) {}
