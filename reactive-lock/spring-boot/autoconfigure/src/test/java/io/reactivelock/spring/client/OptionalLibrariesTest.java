package io.reactivelock.spring.client;

import static io.reactivelock.Waiting.PATIENCE;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatNoException;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.r2dbc.spi.ConnectionFactories;
import io.r2dbc.spi.ConnectionFactory;
import io.reactivelock.Lease;
import io.reactivelock.LockBackendException;
import io.reactivelock.LockClient;
import io.reactivelock.LockTimeoutException;
import io.reactivelock.postgresql.PostgresLockBackend;
import io.reactivelock.spi.LockBackend;
import io.reactivelock.spring.Locked;
import io.reactivelock.testkit.InMemoryLockBackend;
import io.reactivelock.testservers.PostgresServer;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.springframework.beans.factory.BeanFactory;
import org.springframework.beans.factory.NoSuchBeanDefinitionException;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.actuate.autoconfigure.endpoint.EndpointAutoConfiguration;
import org.springframework.boot.actuate.autoconfigure.endpoint.web.WebEndpointAutoConfiguration;
import org.springframework.boot.actuate.autoconfigure.web.server.ManagementContextAutoConfiguration;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.context.annotation.Configurations;
import org.springframework.boot.context.annotation.ImportCandidates;
import org.springframework.boot.context.event.ApplicationReadyEvent;
import org.springframework.boot.diagnostics.FailureAnalysis;
import org.springframework.boot.diagnostics.FailureAnalyzer;
import org.springframework.boot.test.context.runner.ReactiveWebApplicationContextRunner;
import org.springframework.boot.webflux.autoconfigure.WebFluxAutoConfiguration;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Configuration;
import org.springframework.context.annotation.DeferredImportSelector;
import org.springframework.context.annotation.Import;
import org.springframework.core.OverridingClassLoader;
import org.springframework.core.env.Environment;
import org.springframework.core.type.AnnotationMetadata;
import org.springframework.http.HttpStatus;
import org.springframework.http.MediaType;
import org.springframework.http.codec.ServerCodecConfigurer;
import org.springframework.mock.http.server.reactive.MockServerHttpRequest;
import org.springframework.mock.web.server.MockServerWebExchange;
import org.springframework.test.web.reactive.server.WebTestClient;
import org.springframework.util.ClassUtils;
import org.springframework.util.ReflectionUtils;
import org.springframework.web.server.WebExceptionHandler;
import reactor.core.publisher.Mono;

/**
 * Boot's {@code FilteredClassLoader} hides a library from conditions only, and this module's classes still link against
 * it. These tests load the module again, so that each use of a hidden class fails as it does in an application.
 */
@DisplayName("Without optional libraries")
@Tag("nightly")
class OptionalLibrariesTest {
    private static final String MODULE = "io.reactivelock.spring.";

    private static final List<String> ALL_BUT_WEBFLUX = List.of(
            "io.lettuce.",
            "io.micrometer.",
            "io.r2dbc.",
            "io.reactivelock.fencing.internal.fence.",
            "io.reactivelock.fencing.internal.hibernate.",
            "io.reactivelock.fencing.jdbc.",
            "io.reactivelock.fencing.mysql.",
            "io.reactivelock.fencing.postgresql.",
            "io.reactivelock.fencing.r2dbc.",
            "io.reactivelock.idempotency.",
            "io.reactivelock.jdbc.",
            "io.reactivelock.blocking.",
            "io.reactivelock.micrometer.",
            "io.reactivelock.mysql.",
            "io.reactivelock.operate.",
            "io.reactivelock.postgresql.",
            "io.reactivelock.redis.",
            "kotlin",
            "org.springframework.boot.actuate.",
            "org.springframework.boot.data.",
            "org.springframework.boot.health.",
            "org.springframework.boot.sql.",
            "org.springframework.dao.",
            "org.springframework.data.",
            "org.springframework.r2dbc.",
            "org.springframework.transaction.");

    /** Loader that defines this module's classes itself, and cannot find the hidden packages. */
    private static final class HidingClassLoader extends OverridingClassLoader {
        private final List<String> hidden;

        HidingClassLoader(List<String> hidden) {
            super(OptionalLibrariesTest.class.getClassLoader());
            this.hidden = hidden;
        }

        @Override
        protected boolean isEligibleForOverriding(String className) {
            return className.startsWith(MODULE);
        }

        @Override
        protected Class<?> loadClass(String name, boolean resolve) throws ClassNotFoundException {
            if (hidden.stream().anyMatch(name::startsWith)) {
                throw new ClassNotFoundException(name);
            }
            return super.loadClass(name, resolve);
        }
    }

    @Configuration(proxyBeanMethods = false)
    @Import(ThisModule.class)
    static class Application {}

    /** Selector that imports by name, as Boot does. Reflection would skip a condition that names a missing class. */
    static class ThisModule implements DeferredImportSelector {
        @Override
        public String[] selectImports(AnnotationMetadata metadata) {
            Class<?>[] configurations = ImportCandidates.load(AutoConfiguration.class, null).getCandidates().stream()
                    .filter(this::includes)
                    .map(name -> ClassUtils.resolveClassName(name, null))
                    .toArray(Class<?>[]::new);
            return Stream.of(Configurations.getClasses(AutoConfigurations.of(configurations)))
                    .map(Class::getName)
                    .toArray(String[]::new);
        }

        boolean includes(String configuration) {
            return configuration.startsWith(MODULE);
        }
    }

    @Configuration(proxyBeanMethods = false)
    @Import(WithActuator.class)
    static class WebApplication {}

    static class WithActuator extends ThisModule {
        @Override
        boolean includes(String configuration) {
            return super.includes(configuration)
                    || Stream.of(
                                    EndpointAutoConfiguration.class,
                                    WebEndpointAutoConfiguration.class,
                                    ManagementContextAutoConfiguration.class,
                                    WebFluxAutoConfiguration.class)
                            .anyMatch(type -> type.getName().equals(configuration));
        }
    }

    public static class Shop implements Supplier<Mono<String>> {
        @Override
        @Locked(name = "item", onBusy = Locked.OnBusy.FAIL)
        public Mono<String> get() {
            return Mono.deferContextual(
                    context -> Mono.justOrEmpty(Lease.current(context).map(Lease::name)));
        }
    }

    @Test
    @DisplayName("a method takes its lock, and a failure becomes a problem detail")
    void locksAMethodAndWritesProblemDetails() {
        HidingClassLoader loader = new HidingClassLoader(ALL_BUT_WEBFLUX);
        application(loader)
                .withBean(LockBackend.class, InMemoryLockBackend::create)
                .withBean(ServerCodecConfigurer.class, ServerCodecConfigurer::create)
                .withBean("shop", ClassUtils.resolveClassName(Shop.class.getName(), loader))
                .run(context -> {
                    Mono<?> sale =
                            (Mono<?>) context.getBean("shop", Supplier.class).get();
                    assertThat(sale.block(PATIENCE)).isEqualTo("item");

                    WebExceptionHandler problems = context.getBean(WebExceptionHandler.class);
                    assertThat(problems.getClass().getClassLoader()).isSameAs(loader);
                    MockServerWebExchange exchange = MockServerWebExchange.from(MockServerHttpRequest.get("/"));
                    RuntimeException other = new IllegalStateException("not about locks");
                    assertThatThrownBy(() -> problems.handle(exchange, other).block(PATIENCE))
                            .isSameAs(other);
                    problems.handle(exchange, new LockTimeoutException("item", Duration.ZERO, null))
                            .block(PATIENCE);
                    assertThat(exchange.getResponse().getStatusCode()).isEqualTo(HttpStatus.SERVICE_UNAVAILABLE);
                });
    }

    public static class BlockingShop implements Runnable {
        @Override
        @Locked("item")
        public void run() {}
    }

    @Test
    @DisplayName("a blocking method fails at the start, and names its artifact")
    void namesTheArtifactThatABlockingMethodNeeds() {
        HidingClassLoader loader = new HidingClassLoader(ALL_BUT_WEBFLUX);
        application(loader)
                .withBean(LockBackend.class, InMemoryLockBackend::create)
                .withBean("shop", ClassUtils.resolveClassName(BlockingShop.class.getName(), loader))
                .run(context -> assertThat(context)
                        .getFailure()
                        .hasStackTraceContaining("a blocking method needs reactive-lock-spring-boot-starter-jdbc"));
    }

    @Test
    @DisplayName("a blocking method runs with Spring's support for MyBatis and JPA, but without those libraries")
    void locksWithoutTheLibrariesBehindSpringsSupport() {
        HidingClassLoader loader =
                new HidingClassLoader(List.of("org.apache.ibatis.", "jakarta.persistence.", "org.hibernate."));
        application(loader)
                .withBean(LockBackend.class, InMemoryLockBackend::create)
                .withBean("shop", ClassUtils.resolveClassName(BlockingShop.class.getName(), loader))
                .run(context -> assertThatNoException().isThrownBy(context.getBean("shop", Runnable.class)::run));
    }

    @Test
    @DisplayName("a missing client is explained, also behind other exceptions")
    void explainsAMissingClient() {
        List<String> all = Stream.concat(ALL_BUT_WEBFLUX.stream(), Stream.of("org.springframework.web.reactive."))
                .toList();
        application(new HidingClassLoader(all)).run(context -> {
            Throwable missing = new NoSuchBeanDefinitionException(LockClient.class);
            Throwable failure = new IllegalStateException(
                    new LockBackendException("item", LockBackendException.Kind.PERMANENT, "failed", missing));

            assertThat(analysis(context, failure).getDescription()).contains("no backend is on the class path");
        });
    }

    @Test
    @DisplayName("a missing lock schema is found and explained without the guard")
    void explainsAMissingLockSchemaWithoutTheGuard() {
        ConnectionFactory pool = ConnectionFactories.get(PostgresServer.shared().r2dbcUrl() + "?schema=none");
        application(new HidingClassLoader(List.of(
                        "io.reactivelock.fencing.r2dbc.",
                        "io.reactivelock.fencing.jdbc.",
                        "io.reactivelock.redis.",
                        "io.lettuce.")))
                .withBean(
                        LockBackend.class,
                        () -> PostgresLockBackend.create(pool).replyTimeout(PATIENCE))
                .run(context -> {
                    ApplicationReadyEvent ready =
                            new ApplicationReadyEvent(new SpringApplication(), new String[0], context, null);

                    assertThatThrownBy(() -> context.publishEvent(ready))
                            .satisfies(failure -> assertThat(
                                            analysis(context, failure).getDescription())
                                    .contains("The schema of the locks is missing"));
                });
    }

    @ParameterizedTest
    @CsvSource({
        "io.reactivelock.operate., 406",
        "org.springframework.security., 200",
        "io.r2dbc. io.reactivelock.fencing.r2dbc. org.springframework.r2dbc. org.springframework.data., 200"
    })
    @DisplayName("the locks endpoint works, and has its web page unless that library is missing")
    void servesThePageUnlessItsLibraryIsMissing(String missing, int status) {
        List<String> hidden = Stream.of(missing, "jakarta.servlet.", "org.springframework.web.servlet.")
                .flatMap(names -> Stream.of(names.split(" ")))
                .toList();
        new ReactiveWebApplicationContextRunner()
                .withClassLoader(new HidingClassLoader(hidden))
                .withUserConfiguration(WebApplication.class)
                .withBean(LockBackend.class, InMemoryLockBackend::create)
                .withPropertyValues("management.endpoints.web.exposure.include=locks")
                .run(context -> {
                    WebTestClient.RequestHeadersSpec<?> get = WebTestClient.bindToApplicationContext(context)
                            .configureClient()
                            .responseTimeout(PATIENCE)
                            .build()
                            .get()
                            .uri("/actuator/locks");
                    get.accept(MediaType.TEXT_HTML).exchange().expectStatus().isEqualTo(status);
                    get.accept(MediaType.APPLICATION_JSON)
                            .exchange()
                            .expectStatus()
                            .isOk();
                });
    }

    private static ReactiveWebApplicationContextRunner application(ClassLoader loader) {
        return new ReactiveWebApplicationContextRunner()
                .withClassLoader(loader)
                .withUserConfiguration(Application.class);
    }

    private static FailureAnalysis analysis(ConfigurableApplicationContext context, Throwable failure)
            throws ReflectiveOperationException {
        Class<?> type = ClassUtils.forName(StartupFailureAnalyzer.class.getName(), context.getClassLoader());
        FailureAnalyzer analyzer =
                (FailureAnalyzer) ReflectionUtils.accessibleConstructor(type, BeanFactory.class, Environment.class)
                        .newInstance(context.getBeanFactory(), context.getEnvironment());
        return Objects.requireNonNull(analyzer.analyze(failure), "no analysis");
    }
}
