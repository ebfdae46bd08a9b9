package io.reactivelock.spring.idempotency;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.springframework.http.MediaType.APPLICATION_JSON;
import static org.springframework.web.reactive.function.server.RequestPredicates.POST;
import static org.springframework.web.reactive.function.server.RequestPredicates.accept;
import static org.springframework.web.reactive.function.server.RequestPredicates.path;
import static org.springframework.web.reactive.function.server.RouterFunctions.nest;
import static org.springframework.web.reactive.function.server.RouterFunctions.route;

import io.r2dbc.spi.ConnectionFactories;
import io.r2dbc.spi.ConnectionFactory;
import io.reactivelock.fencing.r2dbc.R2dbcFencingGuard;
import io.reactivelock.idempotency.IdempotencyOptions;
import io.reactivelock.spring.Locked;
import io.reactivelock.testservers.Ports;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.boot.context.properties.source.MapConfigurationPropertySource;
import org.springframework.boot.test.context.FilteredClassLoader;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.boot.test.context.runner.ReactiveWebApplicationContextRunner;
import org.springframework.boot.test.context.runner.WebApplicationContextRunner;
import org.springframework.context.annotation.Bean;
import org.springframework.r2dbc.connection.R2dbcTransactionManager;
import org.springframework.transaction.ReactiveTransactionManager;
import org.springframework.web.bind.annotation.GetMapping;
import org.springframework.web.bind.annotation.PostMapping;
import org.springframework.web.bind.annotation.RestController;
import org.springframework.web.reactive.HandlerMapping;
import org.springframework.web.reactive.function.server.HandlerFunction;
import org.springframework.web.reactive.function.server.RouterFunction;
import org.springframework.web.reactive.function.server.ServerResponse;
import org.springframework.web.reactive.function.server.support.RouterFunctionMapping;
import org.springframework.web.reactive.handler.SimpleUrlHandlerMapping;
import org.springframework.web.reactive.resource.ResourceWebHandler;
import org.springframework.web.reactive.result.method.annotation.RequestMappingHandlerMapping;
import org.springframework.web.util.pattern.PathPatternParser;
import reactor.core.publisher.Mono;

@DisplayName("The start of an application with idempotent requests")
@Tag("full")
class IdempotencyStartTest {
    private static final HandlerFunction<ServerResponse> OK =
            _ -> ServerResponse.ok().build();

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
        @Locked(name = "payments", onBusy = Locked.OnBusy.SKIP)
        @PostMapping("/payments")
        Mono<Void> pay() {
            return Mono.empty();
        }
    }

    @EnableAutoConfiguration
    static class Bare {
        @Bean
        RouterFunction<ServerResponse> listed() {
            return route(POST("/listed/{id}"), OK);
        }
    }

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
    @DisplayName("fails for an annotation without effect, and for a handler that a busy lock skips")
    void rejectsAMisplacedAnnotation() {
        assertFails(runner.withBean(OnGet.class), "@Idempotent has no effect");
        assertFails(runner.withBean(OnService.class), "@Idempotent has no effect");
        assertFails(runner.withBean(WithLock.class), "a busy lock would skip it");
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
                runner.withBean(RouterFunction.class, () -> route(POST("/payments"), OK))
                        .withPropertyValues("reactive-lock.idempotency.paths=/payments")
                        .withPropertyValues("reactive-lock.idempotency." + property),
                message);
    }

    @Test
    @DisplayName("fails for a path that matches no route")
    void rejectsAPathWithoutARoute() {
        assertFails(
                runner.withBean(RouterFunction.class, () -> nest(accept(APPLICATION_JSON), route(POST("/orders"), OK)))
                        .withBean(
                                SimpleUrlHandlerMapping.class,
                                () -> new SimpleUrlHandlerMapping(Map.of("/**", new ResourceWebHandler())))
                        .withPropertyValues("reactive-lock.idempotency.paths=/orders,/api/orders"),
                "'/api/orders' is invalid: The pattern matches no route");
    }

    static Stream<Object> routesWithoutAController() {
        RouterFunction<ServerResponse> opaque = _ -> Mono.just(OK);
        HandlerMapping gateway = _ -> Mono.just(OK);
        return Stream.of(
                nest(path("/api"), route(POST("/orders"), OK)),
                route(accept(APPLICATION_JSON).and(request -> request.path().endsWith("orders")), OK),
                new RouterFunctionMapping(route(POST("/api/orders"), OK)),
                opaque,
                gateway,
                new SimpleUrlHandlerMapping(Map.of("/api/*", OK)));
    }

    @ParameterizedTest
    @MethodSource("routesWithoutAController")
    @DisplayName("accepts a path that a router function or another mapping may serve")
    void acceptsAPathWithoutAController(Object routes) {
        runner.withBean("routes", Object.class, () -> routes)
                .run(context -> assertThat(Routes.withoutRoute(
                                context, List.of(PathPatternParser.defaultInstance.parse("/api/orders"))))
                        .isEmpty());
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
