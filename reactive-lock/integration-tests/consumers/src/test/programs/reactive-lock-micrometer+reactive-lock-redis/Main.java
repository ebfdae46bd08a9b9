import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.reactivelock.LockClient;
import io.reactivelock.LockClientOptions;
import io.reactivelock.LockRequest;
import io.reactivelock.micrometer.LockMetrics;
import io.reactivelock.redis.RedisLockBackend;
import java.time.Duration;
import reactor.core.publisher.Mono;

class Main {
    public static void main(String[] arguments) throws Exception {
        LockRequest request = LockRequest.of("item:42").waitTime(Duration.ofMinutes(2)); // includes connecting
        SimpleMeterRegistry meters = new SimpleMeterRegistry();
        LockClient locks = LockClient.create(
                RedisLockBackend.create(System.getenv("REDIS")), LockClientOptions.defaults().observer(LockMetrics.create(meters)));
        String done = locks.withLock(request, lease -> Mono.just("held " + lease.name()))
                .block();
        System.out.println(done);
        locks.close().block();
        System.exit(0);
    }
}
