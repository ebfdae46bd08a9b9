import io.reactivelock.LockClient;
import io.reactivelock.LockRequest;
import io.reactivelock.blocking.BlockingLockClient;
import io.reactivelock.redis.RedisLockBackend;

class Main {
    public static void main(String[] arguments) throws Exception {
        LockClient locks = LockClient.create(RedisLockBackend.create(System.getenv("REDIS")));
        locks.connect().block(); // a cold JVM can take longer than a request may
        try {
            // the client looks for an SQLException in each failure
            BlockingLockClient.create(locks).runWithLock(LockRequest.of("item:42"), lease -> {
                throw new IllegalStateException("held " + lease.name());
            });
        } catch (IllegalStateException e) {
            System.out.println(e.getMessage());
        }
        locks.close().block();
        System.exit(0);
    }
}
