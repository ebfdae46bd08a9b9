import io.reactivelock.*;
import io.reactivelock.integration.LeaseLockRegistry;
import io.reactivelock.operate.*;
import io.reactivelock.redis.RedisLockBackend;
import java.time.Duration;

/** The names of the registry's locks are stored data: instances of two versions must derive the same ones. */
public class RevokedRegistry {
    public static void main(String[] arguments) {
        RedisLockBackend backend = RedisLockBackend.create("redis://localhost");
        LeaseLockRegistry registry = LeaseLockRegistry.create(LockClient.create(backend), "orders");
        registry.obtain(42).lock();
        registry.obtain("#a").lock();

        // prints orders:42
        // prints orders:#0cd7692919a6dbdd5a0eed1ef066cb0880ae0caddfb1c3f1feec70e719fcf290
        LockOperations operations = LockOperations.create(backend).timeout(Duration.ofMinutes(2));
        operations.list("orders:").toIterable().forEach(lock -> System.out.println(lock.name()));

        Lease lease = registry.lease(42);
        operations.revoke(Revocation.of(lease.name(), lease.token().holder(), lease.token().value(), "stuck").withoutWaiting())
                .toIterable()
                .forEach(step -> System.out.println(step.kind())); // prints RELEASED
        System.exit(0);
    }
}
