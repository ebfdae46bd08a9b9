import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.reactivelock.LockClient;
import io.reactivelock.LockClientOptions;
import io.reactivelock.LockRequest;
import io.reactivelock.micrometer.LockMetrics;
import io.reactivelock.redis.RedisLockBackend;
import reactor.core.publisher.Mono;

class Main {
    public static void main(String[] arguments) throws Exception {
        SimpleMeterRegistry meters = new SimpleMeterRegistry();
        LockClient locks = LockClient.create(
                RedisLockBackend.create(System.getenv("REDIS")), LockClientOptions.defaults().observer(LockMetrics.create(meters)));
        String done = locks.withLock(LockRequest.of("item:42"), lease -> Mono.just("held " + lease.name()))
                .block();
        System.out.println(done);
        locks.close().block();
        System.exit(0);
    }
}
