import io.reactivelock.LockClient;
import io.reactivelock.redis.RedisLockBackend;
import io.reactivelock.shedlock.ReactiveLockProvider;
import java.time.Duration;
import java.time.Instant;
import net.javacrumbs.shedlock.core.DefaultLockingTaskExecutor;
import net.javacrumbs.shedlock.core.LockConfiguration;

class Main {
    public static void main(String[] arguments) throws Exception {
        LockClient locks = LockClient.create(RedisLockBackend.create(System.getenv("REDIS")));
        locks.connect().block(); // a cold JVM can take longer than a request may
        Runnable job = () -> System.out.println("held " + ReactiveLockProvider.currentLease().name());
        new DefaultLockingTaskExecutor(ReactiveLockProvider.create(locks))
                .executeWithLock(job, new LockConfiguration(Instant.now(), "report", Duration.ofHours(1), Duration.ZERO));
        locks.close().block();
        System.exit(0);
    }
}
