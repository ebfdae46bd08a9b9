package io.reactivelock.spring.internal.scheduling;

import static io.reactivelock.Waiting.PATIENCE;
import static io.reactivelock.Waiting.eventually;
import static org.assertj.core.api.Assertions.assertThat;

import io.reactivelock.LockClient;
import io.reactivelock.LockRequest;
import io.reactivelock.recipes.JobRun;
import io.reactivelock.recipes.LockedJob;
import io.reactivelock.spring.Locked;
import io.reactivelock.spring.locked.LockedAutoConfiguration;
import io.reactivelock.testservers.PostgresServer;
import io.reactivelock.testservers.RedisServer;
import io.reactivelock.testservers.internal.Jvm;
import java.io.IOException;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.springframework.boot.autoconfigure.ImportAutoConfiguration;
import org.springframework.boot.autoconfigure.context.PropertyPlaceholderAutoConfiguration;
import org.springframework.context.annotation.AnnotationConfigApplicationContext;
import org.springframework.context.annotation.Configuration;
import org.springframework.core.env.MapPropertySource;
import org.springframework.scheduling.annotation.EnableScheduling;
import org.springframework.scheduling.annotation.Scheduled;

@Tag("long")
@DisplayName("I16: an instance that starts later finishes the period of a killed process")
class KilledJobTest {
    private static final String STARTED = "the run has started";

    @Configuration(proxyBeanMethods = false)
    @EnableScheduling
    @ImportAutoConfiguration({PropertyPlaceholderAutoConfiguration.class, LockedAutoConfiguration.class})
    static class Instance {}

    /** The schedule fires only on a leap day, so a direct call stands for its trigger. */
    static class Invoices {
        private final Runnable work;

        Invoices(Runnable work) {
            this.work = work;
        }

        @Scheduled(cron = "0 0 0 29 2 *", zone = "UTC")
        @Locked(name = "${job}", oncePerPeriod = true, attempts = 20, leaseTime = "3s", waitTime = "2m")
        public void send() {
            work.run();
        }
    }

    /** The victim, whose run never ends. The arguments are the store's URL and the lock name. */
    public static void main(String[] args) {
        start(args[0], args[1], () -> {
                    System.out.println(STARTED);
                    try {
                        new CountDownLatch(1).await();
                    } catch (InterruptedException e) {
                        throw new IllegalStateException(e);
                    }
                })
                .getBean(Invoices.class)
                .send();
    }

    private static AnnotationConfigApplicationContext start(String url, String job, Runnable work) {
        AnnotationConfigApplicationContext context = new AnnotationConfigApplicationContext();
        context.getEnvironment().getPropertySources().addFirst(new MapPropertySource("job", Map.of("job", job)));
        context.registerBean(LockClient.class, () -> LockClient.create(JobProcess.store(url)));
        context.registerBean(Invoices.class, () -> new Invoices(work));
        context.register(Instance.class);
        context.refresh();
        return context;
    }

    @Test
    void onRedis() throws IOException {
        killAndReplace(RedisServer.shared().uri());
    }

    @Test
    void onPostgres() throws IOException {
        killAndReplace(PostgresServer.shared().r2dbcUrl());
    }

    private static void killAndReplace(String url) throws IOException {
        String job = "invoices:" + UUID.randomUUID();
        Process victim = Jvm.running(KilledJobTest.class)
                .options("-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC")
                .arguments(url, job)
                .start();
        try {
            assertThat(victim.inputReader().lines().anyMatch(STARTED::equals)).isTrue();
        } finally {
            victim.destroyForcibly().onExit().join();
        }

        AtomicInteger runs = new AtomicInteger();
        try (AnnotationConfigApplicationContext successor = start(url, job, runs::incrementAndGet)) {
            LockClient locks = successor.getBean(LockClient.class);
            LockedJob reader = LockedJob.create(locks, LockRequest.of(job).waitTime(PATIENCE), "reader");
            eventually(() ->
                    assertThat(reader.lastRun().map(JobRun::outcome).block()).isEqualTo(JobRun.Outcome.SUCCEEDED));
            int completed = runs.get();
            successor.getBean(Invoices.class).send();

            assertThat(completed).isPositive();
            assertThat(runs).hasValue(completed);
            locks.close().block();
        }
    }
}
