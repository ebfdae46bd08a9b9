import io.reactivelock.LockClient;
import io.reactivelock.integration.LeaseLockRegistry;
import io.reactivelock.redis.RedisLockBackend;

class Main {
    public static void main(String[] arguments) throws Exception {
        LockClient locks = LockClient.create(RedisLockBackend.create(System.getenv("REDIS")));
        locks.connect().block(); // a cold JVM can take longer than a request may
        LeaseLockRegistry registry = LeaseLockRegistry.create(locks, "item");
        String done = registry.executeLocked("42", () -> "held " + registry.lease("42").name());
        System.out.println(done);
        locks.close().block();
        System.exit(0);
    }
}
