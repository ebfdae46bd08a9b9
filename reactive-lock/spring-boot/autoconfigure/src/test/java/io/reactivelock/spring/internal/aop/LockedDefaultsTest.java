package io.reactivelock.spring.internal.aop;

import static org.assertj.core.api.Assertions.assertThat;

import io.reactivelock.LeaseLostException;
import io.reactivelock.LockClient;
import io.reactivelock.LockClientOptions;
import io.reactivelock.LockRequest;
import io.reactivelock.spring.LockProfiles;
import io.reactivelock.spring.Locked;
import io.reactivelock.spring.locked.LockedContexts;
import io.reactivelock.testkit.InMemoryLockBackend;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.springframework.scheduling.annotation.Scheduled;
import reactor.core.publisher.Mono;
import reactor.test.scheduler.VirtualTimeScheduler;

class LockedDefaultsTest {
    private final VirtualTimeScheduler time = VirtualTimeScheduler.create();

    static class Hanging {
        @Locked("call")
        public Mono<Void> call() {
            return Mono.never();
        }

        @Scheduled(fixedDelay = 1000)
        @Locked("job")
        public Mono<Void> job() {
            return Mono.never();
        }

        @Scheduled(fixedDelay = 1000)
        @Locked(name = "job", profile = "short")
        public Mono<Void> configured() {
            return Mono.never();
        }

        @Locked(name = "call", leaseTime = "3h")
        public Mono<Void> leased() {
            return Mono.never();
        }
    }

    @ParameterizedTest
    @CsvSource({"call, PT1H", "job, PT24H", "configured, PT1H", "leased, PT3H"})
    void aCallThatHangsLosesItsLock(String method, Duration limit) {
        LockRequest defaults = LockRequest.of("defaults").leaseTime(Duration.ofMinutes(30));
        LockedContexts.withoutLocks()
                .withBean(
                        LockClient.class,
                        () -> LockClient.create(
                                InMemoryLockBackend.create(time),
                                LockClientOptions.defaults().scheduler(time)))
                .withBean(
                        LockProfiles.class,
                        () -> new LockProfiles(defaults, Map.of("short", defaults.maxHold(Duration.ofHours(1)))))
                .withBean(Hanging.class)
                .run(context -> {
                    Mono<?> work = (Mono<?>) Hanging.class.getMethod(method).invoke(context.getBean(Hanging.class));
                    CompletableFuture<?> call = work.toFuture();

                    time.advanceTimeBy(limit.minusSeconds(1));
                    assertThat(call).isNotDone();
                    time.advanceTimeBy(Duration.ofSeconds(2));
                    assertThat(call)
                            .failsWithin(Duration.ZERO)
                            .withThrowableThat()
                            .withCauseInstanceOf(LeaseLostException.class);
                });
    }
}
