import io.reactivelock.*;
import io.reactivelock.fencing.FencingGuardOptions;
import io.reactivelock.operate.*;
import io.reactivelock.operate.page.*;
import io.reactivelock.pgguard.VertxFencingGuard;
import io.reactivelock.pgguard.reactor.ReactorFencingGuard;
import io.reactivelock.redis.RedisLockBackend;
import io.reactivelock.vertx.*;
import io.vertx.core.Future;
import io.vertx.core.VerticleBase;
import io.vertx.core.Vertx;
import io.vertx.ext.web.Router;
import io.vertx.ext.web.handler.AuthenticationHandler;
import io.vertx.pgclient.PgBuilder;
import io.vertx.pgclient.PgConnectOptions;
import io.vertx.sqlclient.Pool;
import io.vertx.sqlclient.SqlConnection;
import io.vertx.sqlclient.Tuple;
import java.time.Duration;

abstract class Preamble {
    Vertx vertx;
    Pool sqlPool;
    Router router;
    AuthenticationHandler authentication;
    VertxLockClient locks;
    VertxFencingGuard guard;

    abstract Future<Void> reserve(SqlConnection connection, String sku);

    abstract Future<String> askSupplier(String sku);

    abstract Future<Void> confirm(SqlConnection connection, String answer);
}
