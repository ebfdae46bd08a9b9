import io.reactivelock.*;
import io.reactivelock.blocking.BlockingLockClient;
import io.reactivelock.redis.RedisLockBackend;
import io.reactivelock.vertx.VertxLockClient;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import java.time.Duration;
import java.util.concurrent.locks.Lock;
import reactor.core.publisher.Mono;

abstract class Preamble {
    LockClient locks;
    LockClient oldLocks;
    Lock oldLock;
    Vertx vertx;

    abstract Mono<Void> pay();

    abstract void ship();

    abstract Future<Void> charge(FencingToken token);
}
