package io.reactivelock.spring.actuate;

import static io.reactivelock.Waiting.PATIENCE;
import static io.reactivelock.Waiting.waitUntil;
import static org.assertj.core.api.Assertions.assertThat;

import io.r2dbc.spi.ConnectionFactories;
import io.r2dbc.spi.ConnectionFactoryOptions;
import io.r2dbc.spi.Option;
import io.reactivelock.Lease;
import io.reactivelock.LockClient;
import io.reactivelock.LockRequest;
import io.reactivelock.operate.ClientInfo;
import io.reactivelock.operate.LockEvent;
import io.reactivelock.operate.LockOperations;
import io.reactivelock.operate.LockReporter;
import io.reactivelock.postgresql.PostgresLockBackend;
import io.reactivelock.spi.DelegatingLockBackend;
import io.reactivelock.spi.LockBackend;
import io.reactivelock.spi.LockDirectory;
import io.reactivelock.spi.LockNotes;
import io.reactivelock.testkit.InMemoryLockBackend;
import io.reactivelock.testservers.PostgresServer;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.UUID;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.boot.actuate.autoconfigure.endpoint.EndpointAutoConfiguration;
import org.springframework.boot.actuate.autoconfigure.endpoint.web.WebEndpointAutoConfiguration;
import org.springframework.boot.actuate.autoconfigure.web.server.ManagementContextAutoConfiguration;
import org.springframework.boot.actuate.endpoint.SanitizingFunction;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.test.context.runner.ReactiveWebApplicationContextRunner;
import org.springframework.boot.test.context.runner.WebApplicationContextRunner;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.boot.webflux.autoconfigure.HttpHandlerAutoConfiguration;
import org.springframework.boot.webflux.autoconfigure.WebFluxAutoConfiguration;
import org.springframework.context.ApplicationContext;
import org.springframework.context.annotation.Configuration;
import org.springframework.http.MediaType;
import org.springframework.mock.web.MockHttpSession;
import org.springframework.r2dbc.core.DatabaseClient;
import org.springframework.security.web.csrf.CsrfFilter;
import org.springframework.security.web.csrf.HttpSessionCsrfTokenRepository;
import org.springframework.test.web.reactive.server.StatusAssertions;
import org.springframework.test.web.reactive.server.WebTestClient;
import org.springframework.test.web.servlet.assertj.MockMvcTester;
import org.springframework.test.web.servlet.assertj.MvcTestResult;
import org.springframework.util.ClassUtils;
import org.springframework.web.servlet.config.annotation.EnableWebMvc;
import reactor.core.publisher.Mono;
import tools.jackson.databind.json.JsonMapper;

@DisplayName("The web page of the locks endpoint")
@Tag("nightly")
class LocksPageTest {
    static final String PATH = "/actuator/locks";
    static final String SHOWN = "management.endpoint.locks.show-values=always";
    static final String UNRESTRICTED = "management.endpoint.locks.access=UNRESTRICTED";
    static final String ALLOWED = "management.endpoint.locks.allow-revoke=true";

    private static final String EXPOSED = "management.endpoints.web.exposure.include=locks";
    private static final AutoConfigurations ACTUATOR = AutoConfigurations.of(
            EndpointAutoConfiguration.class,
            WebEndpointAutoConfiguration.class,
            ManagementContextAutoConfiguration.class,
            ClassUtils.resolveClassName("io.reactivelock.spring.client.ReactiveLockAutoConfiguration", null),
            ClassUtils.resolveClassName("io.reactivelock.spring.client.LockOperationsAutoConfiguration", null),
            LocksEndpointAutoConfiguration.class,
            LocksPageAutoConfiguration.class);

    private final ReactiveWebApplicationContextRunner webFlux = on(InMemoryLockBackend.create());

    private static ReactiveWebApplicationContextRunner on(LockBackend backend) {
        return new ReactiveWebApplicationContextRunner()
                .withConfiguration(ACTUATOR)
                .withConfiguration(
                        AutoConfigurations.of(WebFluxAutoConfiguration.class, HttpHandlerAutoConfiguration.class))
                .withBean(LockBackend.class, () -> backend)
                .withPropertyValues(EXPOSED, "spring.application.name=billing");
    }

    static Lease acquire(ApplicationContext context, String name) {
        return Objects.requireNonNull(
                context.getBean(LockClient.class).acquire(LockRequest.of(name)).block(PATIENCE));
    }

    static String revocation(Lease lease) {
        return JsonMapper.shared()
                .writeValueAsString(Map.of(
                        "name", lease.name(),
                        "holder", lease.backendHolder().toString(),
                        "token", Long.toString(lease.token().value()),
                        "reason", "stuck"));
    }

    static List<LockEvent> events(ApplicationContext context) {
        return Objects.requireNonNull(
                context.getBean(LockOperations.class).events().block(PATIENCE));
    }

    private static WebTestClient web(ApplicationContext context) {
        return WebTestClient.bindToApplicationContext(context)
                .configureClient()
                .responseTimeout(PATIENCE)
                .build();
    }

    private static int post(ApplicationContext context, String body) {
        return web(context)
                .post()
                .uri(PATH)
                .contentType(MediaType.APPLICATION_JSON)
                .bodyValue(body)
                .exchange()
                .expectBody()
                .returnResult()
                .getStatus()
                .value();
    }

    private static StatusAssertions lookUp(ApplicationContext context, String name) {
        return web(context)
                .get()
                .uri(PATH + "?view=lock&name=" + name)
                .exchange()
                .expectStatus();
    }

    @ParameterizedTest
    @ValueSource(strings = {UNRESTRICTED, "management.endpoints.access.default=UNRESTRICTED", ALLOWED})
    @DisplayName("revokes nothing with only one of its two properties")
    void revokesNothingWithOnlyOneOfTheTwoProperties(String property) {
        webFlux.withPropertyValues(SHOWN, property).run(context -> {
            assertThat(post(context, revocation(acquire(context, "item:1")))).isEqualTo(405);
            assertThat(events(context)).isEmpty();
        });
    }

    @Test
    @DisplayName("revokes with both properties, but no name that a sanitizing function changes")
    void revokesOnlyLocksWithUnmaskedNames() {
        SanitizingFunction secrets =
                data -> String.valueOf(data.getValue()).startsWith("secret") ? data.withValue("hidden") : data;
        webFlux.withPropertyValues(SHOWN, UNRESTRICTED, ALLOWED)
                .withBean(SanitizingFunction.class, () -> secrets)
                .run(context -> {
                    assertThat(post(context, revocation(acquire(context, "secret:1"))))
                            .isEqualTo(403);
                    lookUp(context, "secret:1").isForbidden();
                    assertThat(post(context, "x".repeat(10_000))).isEqualTo(413);
                    assertThat(post(context, revocation(acquire(context, "item:1"))))
                            .isEqualTo(202);

                    assertThat(awaitEvent(context).toString()).contains("item:1", "an anonymous user");
                });
    }

    static LockEvent awaitEvent(ApplicationContext context) {
        return Objects.requireNonNull(context.getBean(LockOperations.class)
                .events()
                .flatMap(events -> Mono.justOrEmpty(events.stream().findFirst()))
                .repeatWhenEmpty(asked -> asked.concatMap(again -> Mono.delay(Duration.ofMillis(10))))
                .block(PATIENCE));
    }

    @Test
    @DisplayName("masks all names by default, and stores the application's name")
    void masksNamesAndStoresTheApplicationNameByDefault() {
        webFlux.withPropertyValues(UNRESTRICTED, ALLOWED).run(context -> {
            Lease lease = acquire(context, "item:1");
            lookUp(context, "item:1").isForbidden();
            assertThat(post(context, revocation(lease))).isEqualTo(403);

            assertThat(context.getBean(LockOperations.class)
                            .client(lease.backendHolder())
                            .repeatWhenEmpty(asked -> asked.concatMap(again -> Mono.delay(Duration.ofMillis(10))))
                            .block(PATIENCE))
                    .isEqualTo(ClientInfo.ofThisProcess("billing"));
        });
    }

    @ParameterizedTest
    @ValueSource(strings = {"management.endpoint.locks.report-client=false", "management.endpoint.locks.access=NONE"})
    @DisplayName("has no reporter if reporting or the endpoint is off")
    void hasNoReporterIfReportingOrTheEndpointIsOff(String property) {
        webFlux.withPropertyValues(property)
                .run(context ->
                        assertThat(context).doesNotHaveBean(LockReporter.class).hasSingleBean(LockOperations.class));
    }

    @Test
    @DisplayName("is absent with show-page=false, and leaves the JSON of this instance")
    void servesOnlyJsonIfThePageIsOff() {
        webFlux.withPropertyValues(SHOWN, UNRESTRICTED, ALLOWED, "management.endpoint.locks.show-page=false")
                .run(context -> {
                    assertThat(post(context, revocation(acquire(context, "item:1"))))
                            .isEqualTo(405);
                    lookUp(context, "item:2")
                            .isOk()
                            .expectBody()
                            .jsonPath("$.locks[0].name")
                            .isEqualTo("item:1");
                });
    }

    @Test
    @DisplayName("is absent on a backend without directory and notes, whose locks still work")
    void servesOnlyJsonOnABackendWithoutADirectory() {
        LockBackend plain = new DelegatingLockBackend(InMemoryLockBackend.create()) {
            @Override
            public Optional<LockDirectory> directory() {
                return Optional.empty();
            }

            @Override
            public Optional<LockNotes> notes() {
                return Optional.empty();
            }
        };
        on(plain).withPropertyValues(SHOWN).run(context -> {
            acquire(context, "item:1");

            assertThat(context.getBeanProvider(LockOperations.class).getIfAvailable())
                    .isNull();
            web(context)
                    .get()
                    .uri(PATH)
                    .header("Accept", "text/html,application/xhtml+xml,*/*;q=0.8")
                    .exchange()
                    .expectBody()
                    .jsonPath("$.locks[0].name")
                    .isEqualTo("item:1");
        });
    }

    @Test
    @ExtendWith(OutputCaptureExtension.class)
    @DisplayName("only logs a warning if the database user has no rights on the notes")
    void onlyWarnsWithoutRightsOnTheNotes(CapturedOutput log) {
        String user = "t" + UUID.randomUUID().toString().replace("-", "");
        ConnectionFactoryOptions owner = ConnectionFactoryOptions.parse(
                        PostgresServer.shared().r2dbcUrl())
                .mutate()
                .option(Option.valueOf("schema"), user)
                .build();
        DatabaseClient sql = DatabaseClient.create(ConnectionFactories.get(owner));
        String rights = "CREATE ROLE X LOGIN PASSWORD 'X'; GRANT USAGE ON SCHEMA X TO X;"
                + " GRANT SELECT, INSERT, UPDATE, DELETE ON ALL TABLES IN SCHEMA X TO X;"
                + " REVOKE ALL PRIVILEGES ON X.reactive_lock_note FROM X";
        sql.sql("CREATE SCHEMA " + user)
                .then()
                .then(PostgresLockBackend.create(ConnectionFactories.get(owner))
                        .replyTimeout(PATIENCE)
                        .createSchema())
                .then(sql.sql(rights.replace("X", user)).then())
                .block(PATIENCE);
        ConnectionFactoryOptions limited = owner.mutate()
                .option(ConnectionFactoryOptions.USER, user)
                .option(ConnectionFactoryOptions.PASSWORD, user)
                .build();

        on(PostgresLockBackend.create(ConnectionFactories.get(limited)).replyTimeout(PATIENCE))
                .withPropertyValues(SHOWN)
                .run(context -> {
                    Lease lease = acquire(context, "item:1");
                    waitUntil(() -> log.getAll().contains("description was not stored"));

                    lookUp(context, "item:1").isOk();
                    assertThat(lease.release().block(PATIENCE)).isTrue();
                });
    }

    @Configuration(proxyBeanMethods = false)
    @EnableWebMvc
    static class Mvc {}

    @Test
    @DisplayName("works on Spring MVC, with its CSRF protection")
    void worksOnSpringMvcWithCsrfProtection() {
        new WebApplicationContextRunner()
                .withConfiguration(ACTUATOR)
                .withUserConfiguration(Mvc.class)
                .withBean(LockBackend.class, InMemoryLockBackend::create)
                .withPropertyValues(EXPOSED, SHOWN, UNRESTRICTED, ALLOWED)
                .run(context -> {
                    Lease lease = acquire(context, "item:1");
                    MockHttpSession session = new MockHttpSession();
                    MockMvcTester mvc = MockMvcTester.from(
                            context,
                            builder -> builder.addFilters(new CsrfFilter(new HttpSessionCsrfTokenRepository()))
                                    .build());
                    assertThat(mvc.get().uri(PATH + "?view=lock&name=item:1"))
                            .hasStatusOk()
                            .bodyText()
                            .contains(lease.backendHolder().toString());
                    MvcTestResult page = mvc.get()
                            .uri(PATH)
                            .session(session)
                            .accept(MediaType.TEXT_HTML)
                            .exchange();
                    assertThat(page).hasStatusOk().hasHeader("X-Frame-Options", "DENY");
                    String html = page.getResponse().getContentAsString();

                    var post = mvc.post()
                            .uri(PATH)
                            .session(session)
                            .principal(() -> "ann")
                            .contentType(MediaType.APPLICATION_JSON)
                            .content(revocation(lease));
                    assertThat(post.exchange()).hasStatus(403);
                    post.header(setting(html, "csrfHeader"), setting(html, "csrfToken"));
                    assertThat(post.exchange()).hasStatus(202);
                    assertThat(awaitEvent(context).toString()).contains("ann");
                    assertThat(post.content("x".repeat(10_000)).exchange()).hasStatus(413);
                });
    }

    @Test
    @DisplayName("revokes only for the configured roles, even if everyone may see the names")
    void revokesOnlyForTheConfiguredRoles() {
        String[] properties = {EXPOSED, SHOWN, UNRESTRICTED, ALLOWED, "management.endpoint.locks.roles=OPS"};
        webFlux.withPropertyValues(properties).run(context -> {
            assertThat(post(context, revocation(acquire(context, "item:1")))).isEqualTo(403);
            lookUp(context, "item:1").isOk();
        });
        new WebApplicationContextRunner()
                .withConfiguration(ACTUATOR)
                .withUserConfiguration(Mvc.class)
                .withBean(LockBackend.class, InMemoryLockBackend::create)
                .withPropertyValues(properties)
                .run(context -> {
                    var post = MockMvcTester.from(context)
                            .post()
                            .uri(PATH)
                            .contentType(MediaType.APPLICATION_JSON)
                            .content(revocation(acquire(context, "item:1")));
                    assertThat(post.exchange()).hasStatus(403);
                    assertThat(post.principal(() -> "ann").exchange()).hasStatus(403);
                    post.with(request -> {
                        request.addUserRole("OPS");
                        return request;
                    });
                    assertThat(post.exchange()).hasStatus(202);
                });
    }

    /** Reads a value that the document passes to its script. */
    static String setting(String html, String key) {
        Matcher value = Pattern.compile("\"" + key + "\":(\"[^\"]+\")").matcher(html);
        assertThat(value.find()).as(key).isTrue();
        return JsonMapper.shared().readValue(value.group(1), String.class);
    }
}
