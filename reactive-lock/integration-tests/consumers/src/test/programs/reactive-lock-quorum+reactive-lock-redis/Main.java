import io.reactivelock.LockClient;
import io.reactivelock.LockRequest;
import io.reactivelock.quorum.QuorumLockBackend;
import io.reactivelock.redis.RedisLockBackend;
import io.reactivelock.spi.LockBackend;
import java.time.Duration;
import reactor.core.publisher.Mono;

class Main {
    public static void main(String[] arguments) throws Exception {
        String uri = System.getenv("REDIS");
        LockBackend members = QuorumLockBackend.of(
                        RedisLockBackend.create(uri).keyPrefix("a"),
                        RedisLockBackend.create(uri).keyPrefix("b"),
                        RedisLockBackend.create(uri).keyPrefix("c"))
                .replyTimeout(Duration.ofMinutes(2));
        LockClient locks = LockClient.create(members);
        locks.connect().block(); // a cold JVM can take longer than a request may
        String done = locks.withLock(LockRequest.of("item:42"), lease -> Mono.just("held " + lease.name()))
                .block();
        System.out.println(done);
        locks.close().block();
        System.exit(0);
    }
}
