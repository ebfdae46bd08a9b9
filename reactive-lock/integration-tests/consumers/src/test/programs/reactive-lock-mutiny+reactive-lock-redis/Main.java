import io.reactivelock.LockRequest;
import io.reactivelock.mutiny.MutinyLockClient;
import io.reactivelock.redis.RedisLockBackend;
import io.smallrye.mutiny.Uni;
import java.time.Duration;

class Main {
    public static void main(String[] arguments) throws Exception {
        LockRequest request = LockRequest.of("item:42").waitTime(Duration.ofMinutes(2)); // includes connecting
        MutinyLockClient locks = MutinyLockClient.create(RedisLockBackend.create(System.getenv("REDIS")));
        System.out.println(locks.withLock(request, lease -> Uni.createFrom().item("held " + lease.name()))
                .await()
                .indefinitely());
        locks.close().await().indefinitely();
        System.exit(0);
    }
}
