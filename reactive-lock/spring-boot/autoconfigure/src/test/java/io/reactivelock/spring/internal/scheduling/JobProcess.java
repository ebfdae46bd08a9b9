package io.reactivelock.spring.internal.scheduling;

import static io.reactivelock.Waiting.PATIENCE;

import io.r2dbc.spi.ConnectionFactories;
import io.reactivelock.Lease;
import io.reactivelock.LockClient;
import io.reactivelock.LockClientOptions;
import io.reactivelock.LockObserver;
import io.reactivelock.LockRequest;
import io.reactivelock.postgresql.PostgresLockBackend;
import io.reactivelock.recipes.LockedJob;
import io.reactivelock.redis.RedisLockBackend;
import io.reactivelock.spi.LockBackend;
import io.reactivelock.spring.Locked;
import io.reactivelock.spring.locked.LockedAutoConfiguration;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import org.springframework.boot.autoconfigure.ImportAutoConfiguration;
import org.springframework.boot.autoconfigure.context.PropertyPlaceholderAutoConfiguration;
import org.springframework.context.annotation.AnnotationConfigApplicationContext;
import org.springframework.context.annotation.Configuration;
import org.springframework.scheduling.annotation.EnableScheduling;
import org.springframework.scheduling.annotation.Scheduled;
import org.springframework.scheduling.concurrent.ThreadPoolTaskScheduler;
import reactor.core.Disposable;
import reactor.core.publisher.Mono;

/** One instance of {@link RollingJobsTest}. Its arguments are the store's URL and a prefix for the lock names. */
@Configuration(proxyBeanMethods = false)
@EnableScheduling
@ImportAutoConfiguration({PropertyPlaceholderAutoConfiguration.class, LockedAutoConfiguration.class})
class JobProcess {
    static final long PERIOD_MILLIS = 2_000;
    private static final String CRON = "*/2 * * * * *";
    private static final Map<String, Long> GRANTED_AT = new ConcurrentHashMap<>();

    static class Jobs {
        @Scheduled(cron = CRON)
        @Locked(name = "${prefix}:annotation", oncePerPeriod = true)
        public void annotation() {
            run("annotation");
        }

        @Scheduled(cron = CRON)
        @Locked(name = "${prefix}:control", onBusy = Locked.OnBusy.SKIP, holdAtLeast = "1s")
        public void control() {
            run("control");
        }

        /** Shows, without any lock, that this instance is being triggered. */
        @Scheduled(cron = CRON)
        public void heartbeat() {
            print("heartbeat", System.currentTimeMillis());
        }
    }

    private static final class Timings implements LockObserver {
        @Override
        public void acquireGranted(Acquire acquire, Lease lease, GrantPath path) {
            GRANTED_AT.put(lease.name().substring(lease.name().indexOf(':') + 1), System.currentTimeMillis());
            print("step", System.currentTimeMillis() - acquire.elapsed().toMillis());
        }

        @Override
        public void leaseReleased(Lease lease, Duration held) {
            print("step", System.currentTimeMillis() - held.toMillis());
        }
    }

    public static void main(String[] args) {
        LockClient locks =
                LockClient.create(store(args[0]), LockClientOptions.defaults().observer(new Timings()));
        LockRequest warmUp = LockRequest.of(args[1] + ":warm-up").waitTime(PATIENCE);
        LockedJob.create(locks, warmUp, "pod").skipIfHeld(lease -> Mono.empty()).block();

        System.setProperty("prefix", args[1]);
        AnnotationConfigApplicationContext context = new AnnotationConfigApplicationContext();
        context.registerBean(LockClient.class, () -> locks);
        context.registerBean(ThreadPoolTaskScheduler.class);
        context.register(JobProcess.class, Jobs.class);
        context.refresh();
        Disposable schedule = LockedJob.create(locks, LockRequest.of(args[1] + ":every"), "pod")
                .every(Duration.ofMillis(PERIOD_MILLIS), lease -> Mono.fromRunnable(() -> run("every")))
                .subscribe();
        Runtime.getRuntime().addShutdownHook(new Thread(() -> {
            schedule.dispose();
            context.close();
            locks.close().block();
        }));
    }

    static LockBackend store(String url) {
        return url.startsWith("redis") ? RedisLockBackend.create(url) : postgres(url);
    }

    private static LockBackend postgres(String url) {
        PostgresLockBackend store = PostgresLockBackend.create(
                        ConnectionFactories.get(url.replace("r2dbc:", "r2dbc:pool:")))
                .replyTimeout(PATIENCE);
        store.createSchema().block();
        return store;
    }

    private static void run(String job) {
        print(job, GRANTED_AT.get(job));
    }

    private static void print(String kind, long since) {
        System.out.println("event " + kind + " " + since + " " + System.currentTimeMillis());
    }
}
