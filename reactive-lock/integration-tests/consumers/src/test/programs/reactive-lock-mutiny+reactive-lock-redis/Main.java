import io.reactivelock.LockRequest;
import io.reactivelock.mutiny.MutinyLockClient;
import io.reactivelock.redis.RedisLockBackend;
import io.smallrye.mutiny.Uni;

class Main {
    public static void main(String[] arguments) throws Exception {
        MutinyLockClient locks = MutinyLockClient.create(RedisLockBackend.create(System.getenv("REDIS")));
        System.out.println(locks.withLock(LockRequest.of("item:42"), lease -> Uni.createFrom().item("held " + lease.name()))
                .await()
                .indefinitely());
        locks.close().await().indefinitely();
        System.exit(0);
    }
}
