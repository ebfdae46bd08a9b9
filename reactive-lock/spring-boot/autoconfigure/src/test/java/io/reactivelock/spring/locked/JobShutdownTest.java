package io.reactivelock.spring.locked;

import static io.reactivelock.Waiting.PATIENCE;
import static io.reactivelock.Waiting.waitUntil;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;

import io.reactivelock.Lease;
import io.reactivelock.blocking.HeldLock;
import io.reactivelock.fencing.FencingGuard;
import io.reactivelock.spi.LockBackend;
import io.reactivelock.spring.Locked;
import io.reactivelock.spring.client.ReactiveLockAutoConfiguration;
import io.reactivelock.testkit.InMemoryLockBackend;
import java.time.LocalDate;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.autoconfigure.context.LifecycleAutoConfiguration;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.scheduling.annotation.Scheduled;
import reactor.core.publisher.Mono;

/** Calls the jobs directly, so that no scheduler waits for them. */
@DisplayName("I11: an instance that shuts down finishes its running job, and starts no other")
class JobShutdownTest {
    private static final LocalDate DAY = LocalDate.of(2027, 1, 1);

    static class Jobs {
        @Autowired
        LeaderShutdownTest.Work work;

        @Autowired
        Billing billing;

        @Scheduled(cron = "@yearly")
        @Locked(name = "blocking", oncePerPeriod = true)
        public Optional<Boolean> blocking() {
            return Optional.of(work.started.complete(HeldLock.current().orElseThrow())
                    && work.mayEnd.join()
                    && billing.blocking(DAY));
        }

        @Scheduled(cron = "@yearly")
        @Locked(name = "reactive", oncePerPeriod = true)
        public Mono<Boolean> reactive() {
            return FencingGuard.currentLease()
                    .flatMap(lease -> work.started.complete(lease) ? Mono.fromFuture(work.mayEnd) : Mono.just(false))
                    .flatMap(mayEnd -> mayEnd ? billing.reactive(DAY) : Mono.just(false));
        }
    }

    static class Billing {
        @Locked(name = "bill:blocking", period = "#{#day}")
        public Boolean blocking(LocalDate day) {
            return true;
        }

        @Locked(name = "bill:reactive", period = "#{#day}")
        public Mono<Boolean> reactive(LocalDate day) {
            return Mono.just(true);
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void drainsItsJobs(boolean isReactive) {
        new ApplicationContextRunner()
                .withConfiguration(AutoConfigurations.of(
                        LifecycleAutoConfiguration.class,
                        ReactiveLockAutoConfiguration.class,
                        LockedAutoConfiguration.class))
                .withBean(LockBackend.class, InMemoryLockBackend::create)
                .withUserConfiguration(LeaderShutdownTest.Work.class, Billing.class, Jobs.class)
                .withPropertyValues(
                        "reactive-lock.defaults.lease-time=10m", "spring.lifecycle.timeout-per-shutdown-phase=10m")
                .run(context -> {
                    Jobs jobs = context.getBean(Jobs.class);
                    Billing billing = context.getBean(Billing.class);
                    LeaderShutdownTest.Work work = context.getBean(LeaderShutdownTest.Work.class);
                    CompletableFuture<Optional<Boolean>> run = CompletableFuture.supplyAsync(
                            () -> call(jobs, isReactive), task -> new Thread(task).start());
                    Lease lease = work.started.get(PATIENCE.toSeconds(), TimeUnit.SECONDS);
                    Thread shutdown = new Thread(context::close);
                    shutdown.start();
                    try {
                        waitUntil(() -> !shutdown.isAlive() || LeaderShutdownTest.isWaitingIn(shutdown, "stopBeans"));
                        assertThat(lease.isValid()).as("the lock is still held").isTrue();
                        assertThat(call(jobs, !isReactive)).as("the other job").isEmpty();
                        assertThatIllegalStateException()
                                .as("a call with a period from outside the running job")
                                .isThrownBy(() -> {
                                    if (isReactive) {
                                        billing.reactive(DAY).block(PATIENCE);
                                    } else {
                                        billing.blocking(DAY);
                                    }
                                })
                                .withMessageContaining("the application is shutting down");
                    } finally {
                        work.mayEnd.complete(true);
                        shutdown.join(PATIENCE.toMillis());
                    }
                    assertThat(shutdown.isAlive()).isFalse();
                    assertThat(run).succeedsWithin(PATIENCE).isEqualTo(Optional.of(true));
                });
    }

    private static Optional<Boolean> call(Jobs jobs, boolean isReactive) {
        return isReactive ? jobs.reactive().blockOptional(PATIENCE) : jobs.blocking();
    }
}
