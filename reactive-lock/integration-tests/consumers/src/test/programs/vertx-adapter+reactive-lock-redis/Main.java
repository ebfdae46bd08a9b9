import io.reactivelock.LockRequest;
import io.reactivelock.redis.RedisLockBackend;
import io.reactivelock.vertx.VertxLockClient;
import io.vertx.core.Future;
import io.vertx.core.Vertx;

class Main {
    public static void main(String[] arguments) throws Exception {
        Vertx vertx = Vertx.vertx();
        VertxLockClient locks = VertxLockClient.create(vertx, RedisLockBackend.create(System.getenv("REDIS")));
        locks.withLock(LockRequest.of("item:42"), lease -> Future.succeededFuture("held " + lease.name()))
                .onSuccess(System.out::println)
                        .toCompletionStage()
                .toCompletableFuture()
                .get();
        vertx.close().toCompletionStage().toCompletableFuture().get();
        System.exit(0);
    }
}
