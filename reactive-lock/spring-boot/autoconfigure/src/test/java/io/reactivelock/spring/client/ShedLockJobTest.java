package io.reactivelock.spring.client;

import static io.reactivelock.Waiting.PATIENCE;
import static java.util.concurrent.TimeUnit.MINUTES;
import static org.assertj.core.api.Assertions.assertThat;

import io.r2dbc.spi.ConnectionFactory;
import io.reactivelock.Lease;
import io.reactivelock.LockClient;
import io.reactivelock.postgresql.PostgresLockBackend;
import io.reactivelock.redis.RedisLockBackend;
import io.reactivelock.shedlock.ReactiveLockProvider;
import io.reactivelock.spi.LockBackend;
import io.reactivelock.testservers.PostgresServer;
import io.reactivelock.testservers.RedisServer;
import java.util.UUID;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.LinkedBlockingQueue;
import net.javacrumbs.shedlock.core.LockAssert;
import net.javacrumbs.shedlock.core.LockConfiguration;
import net.javacrumbs.shedlock.core.LockProvider;
import net.javacrumbs.shedlock.core.LockingTaskExecutorListener;
import net.javacrumbs.shedlock.spring.annotation.EnableSchedulerLock;
import net.javacrumbs.shedlock.spring.annotation.SchedulerLock;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.autoconfigure.task.TaskSchedulingAutoConfiguration;
import org.springframework.boot.data.redis.autoconfigure.DataRedisAutoConfiguration;
import org.springframework.boot.r2dbc.autoconfigure.R2dbcAutoConfiguration;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.r2dbc.core.DatabaseClient;
import org.springframework.scheduling.annotation.EnableScheduling;
import org.springframework.scheduling.annotation.Scheduled;

@DisplayName("A @SchedulerLock job on two instances, with the starter's client in its provider bean")
@Tag("nightly")
class ShedLockJobTest {
    private final String id = "t" + UUID.randomUUID().toString().replace("-", "");

    /** A ShedLock application. Only the provider bean names this library, and the job reports its lease. */
    @Configuration(proxyBeanMethods = false)
    @EnableScheduling
    @EnableSchedulerLock(defaultLockAtMostFor = "PT1H")
    static class Application {
        @Bean
        LockProvider lockProvider(LockClient locks) {
            return ReactiveLockProvider.create(locks);
        }

        @Bean
        Report report(Instance instance) {
            return new Report(instance);
        }
    }

    static class Report {
        private final Instance instance;

        Report(Instance instance) {
            this.instance = instance;
        }

        @Scheduled(fixedDelay = 20)
        @SchedulerLock(name = "${job}")
        public void write() throws InterruptedException {
            LockAssert.assertLocked();
            instance.runs.add(ReactiveLockProvider.currentLease());
            instance.mayEnd.await(2, MINUTES);
        }
    }

    /** The runs and the skipped runs of one instance. */
    static class Instance implements LockingTaskExecutorListener {
        final BlockingQueue<Lease> runs = new LinkedBlockingQueue<>();
        final CountDownLatch skips = new CountDownLatch(3);
        final CountDownLatch mayEnd = new CountDownLatch(1);

        @Override
        public void onLockNotAcquired(LockConfiguration job) {
            skips.countDown();
        }
    }

    private void runsOnOneInstance(ApplicationContextRunner store, Class<? extends LockBackend> backend) {
        ApplicationContextRunner application = store.withConfiguration(AutoConfigurations.of(
                        TaskSchedulingAutoConfiguration.class,
                        PostgresLockAutoConfiguration.class,
                        RedisLockAutoConfiguration.class,
                        ReactiveLockAutoConfiguration.class))
                .withUserConfiguration(Application.class)
                .withPropertyValues("job=" + id);
        Instance first = new Instance();
        Instance second = new Instance();

        application.withBean(Instance.class, () -> first).run(firstContext -> {
            assertThat(firstContext.getBean(LockBackend.class)).isInstanceOf(backend);
            Lease running = first.runs.poll(2, MINUTES);
            assertThat(running).isNotNull();
            application.withBean(Instance.class, () -> second).run(secondContext -> {
                assertThat(second.skips.await(2, MINUTES)).isTrue();
                assertThat(second.runs).isEmpty();

                first.mayEnd.countDown();
                Lease next = second.runs.poll(2, MINUTES);
                second.mayEnd.countDown();
                assertThat(next).isNotNull();
                assertThat(next.token().value()).isGreaterThan(running.token().value());
            });
        });
    }

    @Test
    @DisplayName("runs on one of them at a time, on Redis")
    void runsOnOneInstanceAtATimeOnRedis() {
        runsOnOneInstance(
                new ApplicationContextRunner()
                        .withConfiguration(AutoConfigurations.of(DataRedisAutoConfiguration.class))
                        .withPropertyValues(
                                "spring.data.redis.url=" + RedisServer.shared().uri()),
                RedisLockBackend.class);
    }

    @Test
    @DisplayName("runs on one of them at a time, on PostgreSQL")
    void runsOnOneInstanceAtATimeOnPostgres() {
        PostgresServer server = PostgresServer.shared();
        ApplicationContextRunner database = new ApplicationContextRunner()
                .withConfiguration(AutoConfigurations.of(R2dbcAutoConfiguration.class))
                .withPropertyValues(
                        "spring.r2dbc.url=r2dbc:postgresql://" + server.host() + ":" + server.port() + "/"
                                + server.database(),
                        "spring.r2dbc.username=" + server.username(),
                        "spring.r2dbc.password=" + server.password());
        database.run(context -> DatabaseClient.create(context.getBean(ConnectionFactory.class))
                .sql("CREATE SCHEMA " + id)
                .then()
                .block(PATIENCE));
        runsOnOneInstance(
                database.withPropertyValues(
                        "spring.r2dbc.properties.schema=" + id, "reactive-lock.postgresql.reply-timeout=2m"),
                PostgresLockBackend.class);
    }
}
