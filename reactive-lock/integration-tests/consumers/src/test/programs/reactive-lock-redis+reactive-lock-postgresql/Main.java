import io.r2dbc.spi.ConnectionFactories;
import io.reactivelock.LockClient;
import io.reactivelock.LockRequest;
import io.reactivelock.postgresql.PostgresLockBackend;
import io.reactivelock.redis.RedisLockBackend;
import java.time.Duration;
import reactor.core.publisher.Mono;

class Main {
    public static void main(String[] arguments) throws Exception {
        PostgresLockBackend backend = PostgresLockBackend.create(ConnectionFactories.get(System.getenv("POSTGRESQL")))
                .replyTimeout(Duration.ofMinutes(2));
        backend.createSchema().then(backend.ping()).block();
        LockClient locks = LockClient.create(RedisLockBackend.create(System.getenv("REDIS")));
        locks.connect().block(); // a cold JVM can take longer than a request may
        String done = locks.withLock(LockRequest.of("item:42"), lease -> Mono.just("held " + lease.name()))
                .block();
        System.out.println(done);
        locks.close().block();
        System.exit(0);
    }
}
