import io.reactivelock.LockRequest;
import io.reactivelock.redis.RedisLockBackend;
import io.reactivelock.vertx.VertxLockClient;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import java.time.Duration;

class Main {
    public static void main(String[] arguments) throws Exception {
        LockRequest request = LockRequest.of("item:42").waitTime(Duration.ofMinutes(2)); // includes connecting
        Vertx vertx = Vertx.vertx();
        VertxLockClient locks = VertxLockClient.create(vertx, RedisLockBackend.create(System.getenv("REDIS")));
        locks.withLock(request, lease -> Future.succeededFuture("held " + lease.name()))
                .onSuccess(System.out::println)
                        .toCompletionStage()
                .toCompletableFuture()
                .get();
        vertx.close().toCompletionStage().toCompletableFuture().get();
        System.exit(0);
    }
}
