package io.reactivelock.spring.client;

import static org.assertj.core.api.Assertions.assertThat;

import io.reactivelock.LockClient;
import io.reactivelock.shedlock.ReactiveLockProvider;
import io.reactivelock.spi.DelegatingLockBackend;
import io.reactivelock.spi.LockBackend;
import io.reactivelock.testkit.InMemoryLockBackend;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Executor;
import java.util.concurrent.Semaphore;
import net.javacrumbs.shedlock.core.LockConfiguration;
import net.javacrumbs.shedlock.core.LockProvider;
import net.javacrumbs.shedlock.core.SimpleLock;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.beans.factory.DisposableBean;
import org.springframework.boot.test.util.TestPropertyValues;
import org.springframework.context.annotation.AnnotationConfigApplicationContext;
import org.springframework.scheduling.concurrent.ThreadPoolTaskScheduler;
import reactor.core.publisher.Mono;

@DisplayName("C13: a context that closes")
class ShutdownOrderTest {
    private final InMemoryLockBackend store = InMemoryLockBackend.create();
    private final List<String> events = new CopyOnWriteArrayList<>();
    private final AnnotationConfigApplicationContext context = new AnnotationConfigApplicationContext();
    private final LockBackend backend = new DelegatingLockBackend(store.anotherClient()) {
        @Override
        public Mono<Void> close() {
            return Mono.fromRunnable(() -> events.add("backend closed"));
        }
    };

    @ParameterizedTest(name = "the scheduler is created first: {0}")
    @ValueSource(booleans = {true, false})
    @DisplayName("keeps the lock and the backend of a job for as long as its scheduler waits")
    void waitsForTheScheduler(boolean schedulerFirst) {
        Semaphore started = new Semaphore(0);
        Semaphore awaited = new Semaphore(0);
        ThreadPoolTaskScheduler scheduler = new ThreadPoolTaskScheduler() {
            private static final long serialVersionUID = 1L;

            @Override
            public void shutdown() {
                awaited.release();
                super.shutdown();
            }
        };
        scheduler.setWaitForTasksToCompleteOnShutdown(true);
        scheduler.setAwaitTerminationSeconds(120);
        TestPropertyValues.of("reactive-lock.client.dispose-timeout=100ms").applyTo(context);
        if (schedulerFirst) {
            context.registerBean(ThreadPoolTaskScheduler.class, () -> scheduler);
        }
        context.registerBean(LockBackend.class, () -> backend, bean -> bean.setDestroyMethodName("close"));
        context.register(ReactiveLockAutoConfiguration.class);
        context.registerBean(LockProvider.class, () -> ReactiveLockProvider.create(context.getBean(LockClient.class)));
        if (!schedulerFirst) {
            context.registerBean(ThreadPoolTaskScheduler.class, () -> scheduler);
        }
        context.refresh();
        LockProvider provider = context.getBean(LockProvider.class);
        scheduler.execute(() -> {
            SimpleLock lock;
            try {
                lock = provider.lock(new LockConfiguration(Instant.now(), "job", Duration.ofHours(1), Duration.ZERO))
                        .orElseThrow();
            } finally {
                started.release();
            }
            awaited.acquireUninterruptibly();
            events.add("job ends with its lock: " + store.heldBy("job").isPresent());
            lock.unlock();
        });
        started.acquireUninterruptibly();

        context.close();

        assertThat(events).startsWith("job ends with its lock: true", "backend closed");
        assertThat(store.heldBy("job")).isEmpty();
    }

    @Test
    @DisplayName("keeps an executor that the backend needs until the client has closed")
    void keepsTheExecutorOfTheBackend() {
        final class EventLoop implements Executor, DisposableBean {
            @Override
            public void execute(Runnable task) {
                task.run();
            }

            @Override
            public void destroy() {
                events.add("executor closed");
            }
        }
        context.registerBean("loop", EventLoop.class, EventLoop::new);
        context.registerBean(LockBackend.class, () -> backend, bean -> bean.setDependsOn("loop"));
        context.register(ReactiveLockAutoConfiguration.class);
        context.refresh();

        context.close();

        assertThat(events).containsExactly("backend closed", "executor closed");
    }
}
