package io.reactivelock.spring.internal.aop;

import static io.reactivelock.Waiting.PATIENCE;
import static io.reactivelock.spring.locked.LockedContexts.token;
import static io.reactivelock.spring.locked.LockedContexts.withLocks;
import static org.assertj.core.api.Assertions.assertThat;

import io.reactivelock.Lease;
import io.reactivelock.LockClient;
import io.reactivelock.LockRequest;
import io.reactivelock.fencing.FencingGuard;
import io.reactivelock.spring.Locked;
import io.reactivelock.spring.Locked.Fencing;
import io.reactivelock.spring.Locked.OnBusy;
import io.reactivelock.spring.locked.AdvanceLog;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;

@DisplayName("@Locked beside a guard")
class LockedFencingTest {
    static class Ledger {
        private final AdvanceLog guard;

        Ledger(FencingGuard guard) {
            this.guard = (AdvanceLog) guard;
        }

        /** Returns the lease's token if it was advanced before this call, and is empty otherwise. */
        private Mono<Long> advanced(String name) {
            List<String> before = List.copyOf(guard.advanced);
            return token().filter(token -> before.contains(name + " " + token));
        }

        @Locked("a")
        public Mono<Long> byDefault() {
            return advanced("a");
        }

        @Locked(name = "a", fenced = Fencing.TRUE)
        public Flux<Long> always() {
            return advanced("a").flux();
        }

        @Locked(name = "a", fenced = Fencing.FALSE)
        public Mono<Long> never() {
            return advanced("a");
        }

        @Locked(name = "a", onBusy = OnBusy.SKIP)
        public Mono<Long> ifFree() {
            return advanced("a");
        }

        @Locked(name = "a", onBusy = OnBusy.SKIP)
        public Flux<Long> manyIfFree() {
            return advanced("a").flux();
        }

        @Locked("a")
        @Locked("b")
        public Mono<Long> both() {
            return advanced("a").then(advanced("b"));
        }
    }

    @Test
    @DisplayName("advances each token before the method runs, unless fencing is off or the lock is busy")
    void advancesTheTokenBeforeTheMethodRuns() {
        withLocks()
                .withBean(FencingGuard.class, AdvanceLog::new)
                .withBean(Ledger.class)
                .run(context -> {
                    Ledger ledger = context.getBean(Ledger.class);
                    AdvanceLog guard = context.getBean(AdvanceLog.class);

                    assertThat(ledger.byDefault().blockOptional(PATIENCE)).isPresent();
                    assertThat(ledger.always().blockFirst(PATIENCE)).isNotNull();
                    assertThat(ledger.ifFree().blockOptional(PATIENCE)).isPresent();
                    assertThat(ledger.manyIfFree().blockFirst(PATIENCE)).isNotNull();
                    assertThat(ledger.both().blockOptional(PATIENCE)).isPresent();
                    assertThat(guard.advanced).hasSize(6);
                    assertThat(ledger.never().blockOptional(PATIENCE)).isEmpty();

                    Lease other = Objects.requireNonNull(context.getBean(LockClient.class)
                            .acquire(LockRequest.of("a").leaseTime(Duration.ofHours(1)))
                            .block(PATIENCE));
                    assertThat(ledger.ifFree().blockOptional(PATIENCE)).isEmpty();
                    assertThat(ledger.manyIfFree().collectList().block(PATIENCE))
                            .isEmpty();
                    assertThat(guard.advanced).hasSize(6);
                    other.release().block(PATIENCE);
                });
    }

    @Test
    @DisplayName("acquires the lock again if the storage already has a higher token")
    void reacquiresAfterAStaleToken() {
        withLocks()
                .withBean(FencingGuard.class, AdvanceLog::new)
                .withBean(Ledger.class)
                .run(context -> {
                    AdvanceLog guard = context.getBean(AdvanceLog.class);

                    guard.refusals.set(1);
                    assertThat(context.getBean(Ledger.class).ifFree().blockOptional(PATIENCE))
                            .isPresent();
                    guard.refusals.set(1);
                    assertThat(context.getBean(Ledger.class).always().blockFirst(PATIENCE))
                            .isNotNull();
                    assertThat(guard.refusals).hasValue(0);
                });
    }
}
