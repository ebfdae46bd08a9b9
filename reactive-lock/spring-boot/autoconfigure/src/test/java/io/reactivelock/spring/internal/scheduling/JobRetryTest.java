package io.reactivelock.spring.internal.scheduling;

import static io.reactivelock.Waiting.PATIENCE;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.reactivelock.FencingToken;
import io.reactivelock.LockBackendException;
import io.reactivelock.LockBackendException.Kind;
import io.reactivelock.LockClient;
import io.reactivelock.LockClientOptions;
import io.reactivelock.LockRequest;
import io.reactivelock.fencing.FencingGuard;
import io.reactivelock.fencing.FencingGuardException;
import io.reactivelock.fencing.FencingGuardOptions;
import io.reactivelock.recipes.JobRun;
import io.reactivelock.recipes.LockedJob;
import io.reactivelock.spring.Locked;
import io.reactivelock.spring.locked.LockedContexts;
import io.reactivelock.testkit.FaultyLockBackend;
import io.reactivelock.testkit.InMemoryLockBackend;
import io.reactivelock.testkit.LockFault;
import io.reactivelock.testkit.LockOperation;
import java.time.Duration;
import java.util.Locale;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Supplier;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.springframework.beans.factory.BeanFactory;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.context.event.ContextClosedEvent;
import org.springframework.scheduling.annotation.Scheduled;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;
import reactor.core.scheduler.Schedulers;

@DisplayName("I14: an annotated job in an outage")
class JobRetryTest {
    private static final String LEAP_DAY = "0 0 0 29 2 *";

    private final FaultyLockBackend store =
            FaultyLockBackend.around(InMemoryLockBackend.create(), Schedulers.parallel());
    private final ApplicationContextRunner application = LockedContexts.withoutLocks()
            .withBean(
                    LockClient.class,
                    () -> LockClient.create(
                            store, LockClientOptions.defaults().backOff(Duration.ofMillis(5), Duration.ofMillis(10))))
            .withBean(Jobs.class);

    static class Jobs {
        @Scheduled(cron = LEAP_DAY)
        @Locked(name = "blocking", oncePerPeriod = true, leaseTime = "1h", holdAtLeast = "${hold:}")
        public String blocking(Supplier<String> work) {
            return work.get();
        }

        @Scheduled(cron = LEAP_DAY)
        @Locked(name = "mono", oncePerPeriod = true, leaseTime = "1h", holdAtLeast = "${hold:}")
        public Mono<String> mono(Supplier<String> work) {
            return Mono.fromSupplier(work);
        }

        @Scheduled(cron = LEAP_DAY)
        @Locked(name = "flux", oncePerPeriod = true, leaseTime = "1h", holdAtLeast = "${hold:}")
        public Flux<String> flux(Supplier<String> work) {
            return Flux.just(work.get());
        }
    }

    enum Form {
        BLOCKING,
        MONO,
        FLUX;

        Mono<String> call(BeanFactory beans, Supplier<String> work) {
            Jobs jobs = beans.getBean(Jobs.class);
            return switch (this) {
                case BLOCKING -> Mono.fromSupplier(() -> jobs.blocking(work)).subscribeOn(Schedulers.boundedElastic());
                case MONO -> jobs.mono(work);
                case FLUX -> jobs.flux(work).singleOrEmpty();
            };
        }
    }

    @ParameterizedTest
    @EnumSource
    void runsOnceAfterAFailureAndALostReply(Form form) {
        store.next(LockOperation.TRY_ACQUIRE, LockFault.refuse(Kind.TRANSIENT));
        store.next(LockOperation.TRY_ACQUIRE, LockFault.breakOff());
        application.run(context -> assertThat(
                        form.call(context, () -> "done").repeat(1).collectList().block(PATIENCE))
                .containsExactly("done"));
    }

    @ParameterizedTest
    @EnumSource
    void retriesTheAdvanceDespiteAMinimumHold(Form form) {
        AtomicInteger advances = new AtomicInteger();
        FencingGuard guard = new FencingGuard() {
            @Override
            public Mono<Void> advance(String resource, FencingToken token) {
                return Mono.defer(() -> advances.incrementAndGet() < 3
                        ? Mono.error(new FencingGuardException(FencingGuardException.Kind.TRANSIENT, "down", null))
                        : Mono.empty());
            }

            @Override
            public FencingGuardOptions options() {
                return FencingGuardOptions.defaults();
            }
        };
        application
                .withPropertyValues("hold=1h")
                .withBean(FencingGuard.class, () -> guard)
                .run(context -> assertThat(
                                form.call(context, advances::toString).block(PATIENCE))
                        .isEqualTo("3"));
    }

    @ParameterizedTest
    @EnumSource
    void recordsAFailureOfTheWorkAndDoesNotRetryIt(Form form) {
        RuntimeException failure = new LockBackendException("inner", Kind.TRANSIENT, "as planned", null);
        application.withPropertyValues("spring.application.name=billing").run(context -> {
            assertThatThrownBy(() -> form.call(context, () -> {
                                throw failure;
                            })
                            .block(PATIENCE))
                    .isSameAs(failure);

            assertThat(store.calls(LockOperation.TRY_ACQUIRE)).isOne();
            LockRequest lock = LockRequest.of(form.name().toLowerCase(Locale.ROOT));
            JobRun run = LockedJob.create(context.getBean(LockClient.class), lock, "test")
                    .lastRun()
                    .block(PATIENCE);
            assertThat(run.outcome()).isEqualTo(JobRun.Outcome.FAILED);
            assertThat(run.instance()).startsWith("billing on ");
        });
    }

    @ParameterizedTest
    @EnumSource
    void stopsRetryingWhenTheShutdownBegins(Form form) {
        store.always(LockOperation.TRY_ACQUIRE, LockFault.refuse(Kind.TRANSIENT));
        application.run(context -> {
            CompletableFuture<String> call = form.call(context, () -> "done").toFuture();
            store.whenCalled(LockOperation.TRY_ACQUIRE, 3).block(PATIENCE);
            context.publishEvent(new ContextClosedEvent(context));

            assertThat(call).failsWithin(PATIENCE).withThrowableThat().withCauseInstanceOf(LockBackendException.class);
        });
    }
}
