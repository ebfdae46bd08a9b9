package io.reactivelock.spring.idempotency;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.r2dbc.spi.ConnectionFactories;
import io.r2dbc.spi.ConnectionFactory;
import io.reactivelock.fencing.r2dbc.R2dbcFencingGuard;
import io.reactivelock.idempotency.IdempotencyOptions;
import io.reactivelock.spring.Locked;
import io.reactivelock.testservers.Ports;
import java.util.Map;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.boot.context.properties.source.MapConfigurationPropertySource;
import org.springframework.boot.test.context.FilteredClassLoader;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.boot.test.context.runner.ReactiveWebApplicationContextRunner;
import org.springframework.boot.test.context.runner.WebApplicationContextRunner;
import org.springframework.r2dbc.connection.R2dbcTransactionManager;
import org.springframework.transaction.ReactiveTransactionManager;
import org.springframework.web.bind.annotation.GetMapping;
import org.springframework.web.bind.annotation.PostMapping;
import org.springframework.web.bind.annotation.RestController;
import org.springframework.web.reactive.result.method.annotation.RequestMappingHandlerMapping;
import reactor.core.publisher.Mono;

@DisplayName("The start of an application with idempotent requests")
@Tag("full")
class IdempotencyStartTest {
    private final ReactiveWebApplicationContextRunner runner = new ReactiveWebApplicationContextRunner()
            .withConfiguration(AutoConfigurations.of(IdempotencyAutoConfiguration.class))
            .withBean(RequestMappingHandlerMapping.class);

    interface PaymentApi {
        @Idempotent
        @PostMapping("/payments")
        default Mono<Void> pay() {
            return Mono.empty();
        }
    }

    @RestController
    static class OnInterface implements PaymentApi {
        @Override
        public Mono<Void> pay() {
            return Mono.empty();
        }
    }

    @Idempotent
    @RestController
    static class OnClass {
        @PostMapping("/payments")
        void pay() {}

        @GetMapping("/payments")
        void list() {}
    }

    abstract static class Crud<T> {
        @Idempotent
        @PostMapping("/payments")
        abstract void create(T body);
    }

    @RestController
    static class OnGeneric extends Crud<String> {
        @Override
        void create(String body) {}
    }

    @RestController
    static class OnGet {
        @Idempotent
        @GetMapping("/payments")
        void list() {}
    }

    static class OnService {
        @Idempotent
        void pay() {}
    }

    @RestController
    static class WithLock {
        @Idempotent
        @Locked("payments")
        @PostMapping("/payments")
        Mono<Void> pay() {
            return Mono.empty();
        }
    }

    @EnableAutoConfiguration
    static class Bare {}

    private static void assertFails(ReactiveWebApplicationContextRunner application, String message) {
        application.run(context -> assertThat(context).getFailure().hasStackTraceContaining(message));
    }

    @Test
    @DisplayName("needs no database and runs no sweep, unless a request is selected")
    void needsNoDatabaseIfUnused() {
        runner.run(context ->
                assertThat(context.getBean(IdempotencyFilter.class).isRunning()).isFalse());
        runner.withBean(OnClass.class)
                .withPropertyValues("reactive-lock.idempotency.enabled=false")
                .run(context -> assertThat(context).hasNotFailed());
    }

    @ParameterizedTest
    @ValueSource(classes = {OnClass.class, OnInterface.class, OnGeneric.class})
    @DisplayName("fails for an annotated handler without a database")
    void failsWithoutADatabase(Class<?> controller) {
        assertFails(runner.withBean(controller), "No qualifying bean of type '" + R2dbcFencingGuard.class.getName());
    }

    @Test
    @DisplayName("names a missing dependency")
    void namesAMissingDependency() {
        assertFails(
                runner.withBean(OnClass.class).withClassLoader(new FilteredClassLoader(IdempotencyOptions.class)),
                "need the dependency io.reactivelock:fencing-guard-idempotency");
    }

    @Test
    @DisplayName("fails for an annotation without effect, and for a locked handler")
    void rejectsAMisplacedAnnotation() {
        assertFails(runner.withBean(OnGet.class), "@Idempotent has no effect");
        assertFails(runner.withBean(OnService.class), "@Idempotent has no effect");
        assertFails(runner.withBean(WithLock.class), "is @Idempotent and @Locked");
        new WebApplicationContextRunner()
                .withConfiguration(AutoConfigurations.of(IdempotencyAutoConfiguration.class))
                .run(context -> assertThat(context).hasNotFailed())
                .withBean(OnClass.class)
                .run(context -> assertThat(context).getFailure().hasMessageContaining("need WebFlux"));
    }

    @ParameterizedTest
    @CsvSource({
        "path=/payments, were left unbound",
        "paths=payments, must start with '/'",
        "paths=/payments/{id, reactive-lock.idempotency.paths",
        "methods=post, in upper case",
        "time-limit=0s, reactive-lock.idempotency.time-limit",
        "max-request-body=4097MB, reactive-lock.idempotency.max-request-body"
    })
    @DisplayName("fails for an invalid property")
    void rejectsAnInvalidProperty(String property, String message) {
        assertFails(
                runner.withPropertyValues("reactive-lock.idempotency.paths=/payments")
                        .withPropertyValues("reactive-lock.idempotency." + property),
                message);
    }

    @Test
    @DisplayName("keeps the primary transaction manager for an injection by class")
    void keepsThePrimaryTransactionManager() {
        ConnectionFactory unused = ConnectionFactories.get("r2dbc:postgresql://nobody@127.0.0.1:1/none");
        R2dbcTransactionManager primary = new R2dbcTransactionManager(unused);

        new ApplicationContextRunner()
                .withPropertyValues("reactive-lock.idempotency.paths=/payments")
                .withBean(JoiningManagerPostProcessors.ForOperators.class)
                .withBean("orders", R2dbcTransactionManager.class, () -> primary, bean -> bean.setPrimary(true))
                .withBean("reports", R2dbcTransactionManager.class, () -> new R2dbcTransactionManager(unused))
                .run(context -> {
                    assertThat(context.getBean(R2dbcTransactionManager.class)).isSameAs(primary);
                    assertThat(context.getBean(ReactiveTransactionManager.class))
                            .isInstanceOf(JoiningManager.class);
                });
    }

    @Test
    @DisplayName("has the defaults of the options")
    void hasTheDefaultsOfTheOptions() {
        IdempotencyProperties properties = new Binder(new MapConfigurationPropertySource(Map.of()))
                .bindOrCreate("reactive-lock.idempotency", IdempotencyProperties.class);

        assertThat(PropertyOptions.of(properties)).usingRecursiveComparison().isEqualTo(IdempotencyOptions.defaults());
    }

    @Test
    @Tag("nightly")
    @DisplayName("needs the guard's schema, but no Redis")
    void needsTheGuardsSchemaButNoRedis() {
        String url = RunningTill.newSchema();
        String noRedis = "--spring.data.redis.port=" + Ports.free();

        assertThatThrownBy(() -> RunningTill.builder(Bare.class, url)
                        .run(noRedis, "--reactive-lock.warm-up=off", "--reactive-lock.initialize-schema=never"))
                .hasStackTraceContaining("createSchema()");
        try (var context = RunningTill.builder(Bare.class, url).run(noRedis)) {
            assertThat(context.getBean(IdempotencyFilter.class).isRunning()).isTrue();
        }
    }
}
