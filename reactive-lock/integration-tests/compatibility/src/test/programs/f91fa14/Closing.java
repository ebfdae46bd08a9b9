import io.reactivelock.*;
import io.reactivelock.redis.RedisLockBackend;
import java.time.Duration;

public class Closing {
    public static void main(String[] arguments) {
        LockRequest request = LockRequest.of("order:42").leaseTime(Duration.ofHours(1)).waitTime(Duration.ofMinutes(2));
        LockClient first = LockClient.create(
                RedisLockBackend.create("redis://localhost"),
                LockClientOptions.defaults().disposeTimeout(Duration.ofMinutes(2)));
        RedisLockBackend backend = RedisLockBackend.create("redis://localhost");
        LockClient second = LockClient.create(backend);

        Lease lease = first.acquire(request).block();
        first.disposeLater().block();
        System.out.println("lost " + lease.lost().block().reason()); // prints lost DISPOSED
        System.out.println("next " + second.acquire(request).block().name()); // prints next order:42

        backend.disposeLater().block();
        System.out.println(second.tryAcquire(LockRequest.of("other"))
                .thenReturn("backend open")
                .onErrorReturn(LockBackendException.class, "backend closed") // prints backend closed
                .block());
        System.exit(0);
    }
}
