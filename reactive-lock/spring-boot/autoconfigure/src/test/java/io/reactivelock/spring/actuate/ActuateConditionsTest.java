package io.reactivelock.spring.actuate;

import static io.reactivelock.Waiting.PATIENCE;
import static org.assertj.core.api.Assertions.assertThat;

import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.observation.DefaultMeterObservationHandler;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.micrometer.observation.ObservationHandler;
import io.micrometer.observation.ObservationRegistry;
import io.micrometer.observation.tck.TestObservationRegistry;
import io.micrometer.observation.tck.TestObservationRegistryAssert;
import io.reactivelock.LockClient;
import io.reactivelock.LockObserver;
import io.reactivelock.LockRequest;
import io.reactivelock.micrometer.FencingGuardMetrics;
import io.reactivelock.micrometer.LockMetrics;
import io.reactivelock.micrometer.LockObservationContext;
import io.reactivelock.micrometer.LockObservationConvention;
import io.reactivelock.micrometer.LockObservationDocumentation;
import io.reactivelock.spi.DelegatingLockBackend;
import io.reactivelock.spi.LockBackend;
import io.reactivelock.spring.LockClientCustomizer;
import io.reactivelock.testkit.InMemoryLockBackend;
import java.util.Objects;
import org.junit.jupiter.api.Test;
import org.springframework.boot.actuate.endpoint.SanitizableData;
import org.springframework.boot.actuate.endpoint.SanitizingFunction;
import org.springframework.boot.actuate.endpoint.SecurityContext;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.health.contributor.Health;
import org.springframework.boot.health.contributor.ReactiveHealthContributor;
import org.springframework.boot.health.contributor.ReactiveHealthIndicator;
import org.springframework.boot.health.contributor.Status;
import org.springframework.boot.test.context.FilteredClassLoader;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.context.ApplicationContext;
import reactor.core.publisher.Mono;

/** Checks the conditions under which meters, observations, health and the endpoint are configured. */
class ActuateConditionsTest {
    private static final LockRequest ITEM = LockRequest.of("item:42");

    private final ApplicationContextRunner plain = new ApplicationContextRunner()
            .withConfiguration(AutoConfigurations.of(
                    LockMetricsAutoConfiguration.class,
                    LockObservationAutoConfiguration.class,
                    LockHealthContributorAutoConfiguration.class,
                    LocksEndpointAutoConfiguration.class));

    private final ApplicationContextRunner locked = plain.withUserConfiguration(InMemoryLocks.class);

    private static void work(LockClient locks) {
        assertThat(locks.withLock(ITEM, lease -> Mono.just("done")).block(PATIENCE))
                .isEqualTo("done");
    }

    @Test
    void registersMetersIfThereIsARegistry() {
        locked.withBean(MeterRegistry.class, SimpleMeterRegistry::new).run(context -> {
            work(context.getBean(LockClient.class));

            assertThat(context)
                    .hasSingleBean(LockMetrics.class)
                    .hasSingleBean(FencingGuardMetrics.class)
                    .doesNotHaveBean(LockClientCustomizer.class);
            assertThat(context.getBean(MeterRegistry.class)
                            .get("reactive.lock.hold")
                            .tag("lock", "item")
                            .tag("outcome", "released")
                            .timer()
                            .count())
                    .isOne();
        });
    }

    @Test
    void backsOffIfTheApplicationDefinesLockMetrics() {
        SimpleMeterRegistry registry = new SimpleMeterRegistry();
        locked.withBean(MeterRegistry.class, () -> registry)
                .withBean("own", LockMetrics.class, () -> LockMetrics.create(registry))
                .run(context -> {
                    work(context.getBean(LockClient.class));

                    assertThat(context).hasSingleBean(LockMetrics.class).hasBean("own");
                    assertThat(registry.get("reactive.lock.held").gauges())
                            .singleElement()
                            .satisfies(held ->
                                    assertThat(held.getId().getTag("lock")).isEqualTo("item"));
                });
    }

    @Test
    void registersNoMetersWithoutARegistry() {
        locked.run(context -> assertThat(context)
                .doesNotHaveBean(LockMetrics.class)
                .doesNotHaveBean(FencingGuardMetrics.class)
                .doesNotHaveBean(LockClientCustomizer.class));
    }

    @Test
    void registersNoMetersOrObservationsWithoutTheMicrometerModule() {
        locked.withBean(MeterRegistry.class, SimpleMeterRegistry::new)
                .withBean(TestObservationRegistry.class, TestObservationRegistry::create)
                .withClassLoader(new FilteredClassLoader("io.reactivelock.micrometer"))
                .run(context -> assertThat(context)
                        .hasNotFailed()
                        .doesNotHaveBean("reactiveLockMetrics")
                        .doesNotHaveBean(LockClientCustomizer.class)
                        .hasSingleBean(ReactiveHealthContributor.class));
    }

    @Test
    void observesLocksIfThereIsAnObservationRegistry() {
        locked.withBean(TestObservationRegistry.class, TestObservationRegistry::create)
                .withBean(LockObservationConvention.class, () -> new LockObservationConvention() {
                    @Override
                    public String getContextualName(LockObservationContext context) {
                        return "my " + context.getRequest().name();
                    }
                })
                .run(context -> {
                    work(context.getBean(LockClient.class));

                    TestObservationRegistryAssert.then(context.getBean(TestObservationRegistry.class))
                            .hasObservationWithNameEqualTo(LockObservationDocumentation.HOLD.getName())
                            .that()
                            .hasContextualNameEqualTo("my item:42");
                    assertThat(context).doesNotHaveBean("reactiveLockObservationMeterFilter");
                });
    }

    @Test
    @SuppressWarnings("deprecation") // this test also runs on Spring Boot 4.0
    void skipsObservationsThatWouldOnlyProduceMeters() {
        ApplicationContextRunner metered = locked.withBean(MeterRegistry.class, SimpleMeterRegistry::new)
                .withBean(ObservationRegistry.class, ObservationRegistry::create)
                .withBean(
                        DefaultMeterObservationHandler.class,
                        () -> new DefaultMeterObservationHandler(new SimpleMeterRegistry()));

        metered.run(context -> assertThat(isObserved(context)).isFalse());
        metered.withBean("tracing", ObservationHandler.class, () -> context -> true)
                .run(context -> assertThat(isObserved(context)).isTrue());
    }

    private static boolean isObserved(ApplicationContext context) {
        LockClient client = context.getBean(LockClient.class);
        return context.getBean(LockClientCustomizer.class).customize(client) != client;
    }

    @Test
    void registersNothingWhenLocksAreDisabled() {
        locked.withBean(MeterRegistry.class, SimpleMeterRegistry::new)
                .withBean(TestObservationRegistry.class, TestObservationRegistry::create)
                .withPropertyValues("reactive-lock.enabled=false", "management.endpoints.web.exposure.include=locks")
                .run(context -> assertThat(context)
                        .doesNotHaveBean(LockObserver.class)
                        .doesNotHaveBean(FencingGuardMetrics.class)
                        .doesNotHaveBean(LockClientCustomizer.class)
                        .doesNotHaveBean(ReactiveHealthContributor.class)
                        .doesNotHaveBean(LocksEndpoint.class));
    }

    @Test
    void registersNoHealthOrEndpointWithoutALockClient() {
        plain.withPropertyValues("management.endpoints.web.exposure.include=locks")
                .run(context -> assertThat(context)
                        .doesNotHaveBean(ReactiveHealthContributor.class)
                        .doesNotHaveBean(LocksEndpoint.class)
                        .doesNotHaveBean(LockActivity.class));
    }

    @Test
    void healthReportsTheBackendLeasesAndWaiters() {
        locked.run(context -> {
            LockClient locks = context.getBean(LockClient.class);
            locks.acquire(ITEM).block(PATIENCE);
            locks.acquire(ITEM).subscribe(lease -> {}, e -> {});
            InMemoryLockBackend server = context.getBean(InMemoryLockBackend.class);
            long token = server.lastToken("item:42");
            Health health = health(context.getBean(ReactiveHealthIndicator.class));

            assertThat(health.getStatus()).isEqualTo(Status.UP);
            assertThat(health.getDetails())
                    .containsEntry("backend", "InMemoryLockBackend")
                    .containsEntry("heldLeases", 1)
                    .containsEntry("waiters", 1L)
                    .containsKey("consistency");
            assertThat(server.lastToken("item:42")).isEqualTo(token);
        });
    }

    @Test
    void healthIsDownIfTheBackendDoesNotAnswerInTime() {
        InMemoryLockBackend server = InMemoryLockBackend.create();
        LockBackend silent = new DelegatingLockBackend(server) {
            @Override
            public Mono<Void> ping() {
                return Mono.never();
            }
        };
        plain.withBean(LockBackend.class, () -> silent)
                .withBean(LockClient.class, () -> LockClient.create(silent))
                .run(context -> {
                    Health health = health(context.getBean(ReactiveHealthIndicator.class));

                    assertThat(health.getStatus()).isEqualTo(Status.DOWN);
                    assertThat(health.getDetails()).containsEntry("heldLeases", 0);
                    assertThat(health.getDetails().get("error")).asString().contains("no answer from the backend");
                });
    }

    private static Health health(ReactiveHealthIndicator indicator) {
        return Objects.requireNonNull(indicator.health(true).block(PATIENCE));
    }

    @Test
    void healthCanBeDisabled() {
        locked.withPropertyValues("management.health.reactive-lock.enabled=false")
                .run(context -> assertThat(context)
                        .doesNotHaveBean(ReactiveHealthContributor.class)
                        .doesNotHaveBean(LockActivity.class));
    }

    @Test
    void registersTheEndpointOnlyIfItIsExposed() {
        locked.run(context -> assertThat(context).doesNotHaveBean(LocksEndpoint.class));
        locked.withPropertyValues(
                        "management.endpoints.web.exposure.include=locks",
                        "management.health.reactive-lock.enabled=false")
                .run(context -> {
                    assertThat(context).hasSingleBean(LocksEndpoint.class);
                    assertNameIsMasked(context);
                });
    }

    private static void assertNameIsMasked(ApplicationContext context) {
        context.getBean(LockClient.class).acquire(ITEM).block(PATIENCE);
        LocksEndpoint endpoint = context.getBean(LocksEndpoint.class);
        assertThat(endpoint.locks(SecurityContext.NONE).locks())
                .singleElement()
                .extracting(LocksEndpoint.LeaseDescriptor::name)
                .isEqualTo("******");
    }

    @Test
    void aSanitizingFunctionMasksANameEvenIfValuesAreShown() {
        locked.withPropertyValues(
                        "management.endpoints.web.exposure.include=locks",
                        "management.endpoint.locks.show-values=always")
                .withBean(
                        SanitizingFunction.class,
                        () -> SanitizingFunction.of(SanitizableData::withSanitizedValue)
                                .ifKeyEquals(LocksEndpoint.NAME_KEY)
                                .ifValueStringMatches("never"))
                .run(ActuateConditionsTest::assertNameIsMasked);
    }

    @Test
    void leavesTheClientUndecoratedWithANoOpRegistry() {
        locked.withBean(MeterRegistry.class, SimpleMeterRegistry::new)
                .withBean(ObservationRegistry.class, () -> ObservationRegistry.NOOP)
                .run(context -> assertThat(isObserved(context)).isFalse());
    }
}
