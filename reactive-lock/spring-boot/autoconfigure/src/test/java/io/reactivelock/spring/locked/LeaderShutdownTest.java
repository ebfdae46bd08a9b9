package io.reactivelock.spring.locked;

import static io.reactivelock.Waiting.PATIENCE;
import static io.reactivelock.Waiting.waitUntil;
import static org.assertj.core.api.Assertions.assertThat;

import io.reactivelock.Lease;
import io.reactivelock.blocking.HeldLock;
import io.reactivelock.fencing.FencingGuard;
import io.reactivelock.spi.LockBackend;
import io.reactivelock.spring.LeaderOnly;
import io.reactivelock.spring.client.ReactiveLockAutoConfiguration;
import io.reactivelock.testkit.InMemoryLockBackend;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.autoconfigure.context.LifecycleAutoConfiguration;
import org.springframework.boot.autoconfigure.task.TaskSchedulingAutoConfiguration;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.context.annotation.Import;
import org.springframework.scheduling.annotation.EnableScheduling;
import org.springframework.scheduling.annotation.Scheduled;
import reactor.core.publisher.Mono;

@DisplayName("I12: a leader that shuts down keeps its lock until its scheduled call ends")
class LeaderShutdownTest {
    private static final String SHORT_PHASE = "spring.lifecycle.timeout-per-shutdown-phase=1ms";
    private static final String AWAIT = "spring.task.scheduling.shutdown.await-termination=true";
    private static final String VIRTUAL = "spring.threads.virtual.enabled=true";

    /** The work of one scheduled call, which the test ends. */
    static final class Work {
        final CompletableFuture<Lease> started = new CompletableFuture<>();
        final CompletableFuture<Boolean> mayEnd = new CompletableFuture<>();
        final CompletableFuture<Boolean> nestedCallRan = new CompletableFuture<>();
    }

    static class Probe {
        @LeaderOnly("mail")
        public Optional<Boolean> blocking() {
            return Optional.of(true);
        }

        @LeaderOnly("mail")
        public Mono<Boolean> reactive() {
            return Mono.just(true);
        }
    }

    abstract static class Mailer {
        @Autowired
        Work work;

        @Autowired
        Probe probe;
    }

    static class Blocking extends Mailer {
        @Scheduled(fixedRate = 20)
        @LeaderOnly("mail")
        public void send() {
            if (work.started.complete(HeldLock.current().orElseThrow())) {
                work.mayEnd.join();
                work.nestedCallRan.complete(probe.blocking().isPresent());
            }
        }
    }

    static class Reactive extends Mailer {
        @Scheduled(fixedRate = 20)
        @LeaderOnly("mail")
        public Mono<Boolean> send() {
            return FencingGuard.currentLease()
                    .filter(work.started::complete)
                    .flatMap(lease ->
                            Mono.fromFuture(work.mayEnd).then(probe.reactive().hasElement()))
                    .doOnNext(work.nestedCallRan::complete);
        }
    }

    @Configuration(proxyBeanMethods = false)
    @EnableScheduling
    @Import({Work.class, Probe.class})
    static class Application {
        @Bean
        LockBackend store() {
            return InMemoryLockBackend.create();
        }
    }

    @Test
    void withTheDefaultScheduler() {
        assertGracefulShutdown(Blocking.class);
    }

    @Test
    void withAReactiveMethod() {
        assertGracefulShutdown(Reactive.class);
    }

    @Test
    void withAwaitTerminationBeyondTheShutdownPhase() {
        assertGracefulShutdown(Blocking.class, AWAIT, SHORT_PHASE);
    }

    @Test
    void withVirtualThreads() {
        assertGracefulShutdown(Blocking.class, VIRTUAL);
        assertGracefulShutdown(Blocking.class, VIRTUAL, AWAIT, SHORT_PHASE);
    }

    private static void assertGracefulShutdown(Class<? extends Mailer> mailer, String... settings) {
        String waitingMethod = List.of(settings).contains(SHORT_PHASE) ? "destroyBeans" : "stopBeans";
        new ApplicationContextRunner()
                .withConfiguration(AutoConfigurations.of(
                        LifecycleAutoConfiguration.class,
                        TaskSchedulingAutoConfiguration.class,
                        ReactiveLockAutoConfiguration.class,
                        LeaderOnlyAutoConfiguration.class))
                .withUserConfiguration(Application.class, mailer)
                .withPropertyValues(
                        "reactive-lock.defaults.lease-time=10m",
                        "spring.lifecycle.timeout-per-shutdown-phase=2m",
                        "spring.task.scheduling.shutdown.await-termination-period=2m")
                .withPropertyValues(settings)
                .run(context -> {
                    Work work = context.getBean(Work.class);
                    Probe probe = context.getBean(Probe.class);
                    Lease term = work.started.get(PATIENCE.toSeconds(), TimeUnit.SECONDS);
                    Thread shutdown = new Thread(context::close);
                    shutdown.start();
                    try {
                        waitUntil(() -> !shutdown.isAlive() || isWaitingIn(shutdown, waitingMethod));
                        assertThat(term.isValid()).as("the lock is still held").isTrue();
                        assertThat(probe.blocking()).as("a new call").isEmpty();
                    } finally {
                        work.mayEnd.complete(true);
                        shutdown.join(PATIENCE.toMillis());
                    }
                    assertThat(work.nestedCallRan).isCompletedWithValue(true);
                    assertThat(term.lost().blockOptional(PATIENCE))
                            .as("released, not lost")
                            .isEmpty();
                });
    }

    static boolean isWaitingIn(Thread thread, String method) {
        return Stream.of(thread.getStackTrace())
                        .anyMatch(frame -> frame.getMethodName().equals(method))
                && thread.getState() == Thread.State.TIMED_WAITING;
    }
}
