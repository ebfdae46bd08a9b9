package io.reactivelock.spring.actuate;

import static io.reactivelock.Waiting.PATIENCE;
import static io.reactivelock.Waiting.eventually;
import static org.assertj.core.api.Assertions.assertThat;

import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.observation.ObservationRegistry;
import io.reactivelock.Lease;
import io.reactivelock.LockClient;
import io.reactivelock.LockRequest;
import io.reactivelock.testkit.InMemoryLockBackend;
import java.net.URI;
import java.time.Duration;
import java.time.Instant;
import java.util.Objects;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.springframework.boot.SpringBootConfiguration;
import org.springframework.boot.WebApplicationType;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Import;
import org.springframework.test.web.reactive.server.WebTestClient;
import reactor.core.publisher.Mono;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

/** Calls the actuator of a running application over HTTP. */
@DisplayName("An application's actuator")
@Tag("full")
class ActuatorTest {
    @AutoClose
    private static ConfigurableApplicationContext context;

    private static String actuator;
    private static WebTestClient web;
    private static LockClient locks;

    @SpringBootConfiguration(proxyBeanMethods = false)
    @EnableAutoConfiguration
    @Import(InMemoryLocks.class)
    static class LockedApplication {}

    @BeforeAll
    static void start() {
        context = new SpringApplicationBuilder(LockedApplication.class)
                .web(WebApplicationType.REACTIVE)
                .properties(
                        "server.port=0",
                        "spring.main.banner-mode=off",
                        "spring.autoconfigure.exclude="
                                + "org.springframework.boot.r2dbc.autoconfigure.R2dbcAutoConfiguration,"
                                + "org.springframework.boot.data.redis.autoconfigure.DataRedisAutoConfiguration,"
                                + "org.springframework.boot.data.redis.autoconfigure.DataRedisReactiveAutoConfiguration",
                        "management.endpoints.web.exposure.include=health,locks,metrics",
                        "management.endpoint.locks.show-values=always",
                        "management.endpoint.health.show-details=always",
                        "management.endpoint.health.probes.enabled=true")
                .run();
        String port = context.getEnvironment().getRequiredProperty("local.server.port");
        actuator = "http://localhost:" + port + "/actuator";
        web = WebTestClient.bindToServer().responseTimeout(PATIENCE).build();
        locks = context.getBean(LockClient.class);
    }

    private static Lease acquire(String name) {
        return Objects.requireNonNull(locks.acquire(LockRequest.of(name)).block(PATIENCE));
    }

    private static WebTestClient.BodyContentSpec get(String path) {
        return web.get().uri(uri(path)).exchange().expectStatus().isOk().expectBody();
    }

    /** Builds the URI without encoding the path again. */
    private static URI uri(String path) {
        return URI.create(actuator + path);
    }

    private static JsonNode json(String path) {
        String body = web.get()
                .uri(uri(path))
                .exchange()
                .expectStatus()
                .isOk()
                .expectBody(String.class)
                .returnResult()
                .getResponseBody();
        return JsonMapper.shared().readTree(Objects.requireNonNull(body));
    }

    private static JsonNode element(JsonNode all, String key, String value) {
        return all.valueStream()
                .filter(each -> each.required(key).asString().equals(value))
                .findFirst()
                .orElseThrow(() -> new AssertionError(value + " is not in " + all));
    }

    @Test
    @DisplayName("shows leases and waiters, with readable durations and tokens")
    void showsLeasesAndWaiters() {
        Lease lease = acquire("held:42");
        locks.acquire(LockRequest.of("held:42"))
                .subscribe(next -> next.release().subscribe());

        JsonNode all = json("/locks");
        JsonNode held = element(all.required("locks"), "name", "held:42");
        assertThat(held.required("group").asString()).isEqualTo("held");
        assertThat(held.required("token").asLong()).isEqualTo(lease.token().value());
        assertThat(held.required("holder").asString())
                .isEqualTo(lease.backendHolder().toString());
        assertThat(Duration.parse(held.required("heldFor").asString())).isPositive();
        assertThat(Duration.parse(held.required("remaining").asString())).isPositive();
        assertThat(element(all.required("waiting"), "name", "held:42")
                        .required("count")
                        .asInt())
                .isOne();
        assertThat(element(all.required("groups"), "group", "held")
                        .required("acquired")
                        .asInt())
                .isOne();
        assertThat(all.required("maxWaiters").asInt()).isEqualTo(100_000);
        assertThat(lease.release().block(PATIENCE)).isTrue();
    }

    @Test
    @DisplayName("finds a lock by its name, and answers 404 for a lock that is not held")
    void findsALockByName() {
        Lease lease = acquire("found:a/b c");
        get("/locks/found:a/b%20c")
                .jsonPath("$.name")
                .isEqualTo("found:a/b c")
                .jsonPath("$.locks.length()")
                .isEqualTo(1);
        web.get()
                .uri(uri("/locks/found:a"))
                .exchange()
                .expectStatus()
                .isNotFound()
                .expectBody();
        assertThat(lease.release().block(PATIENCE)).isTrue();
        web.get()
                .uri(uri("/locks/found:a/b%20c"))
                .exchange()
                .expectStatus()
                .isNotFound()
                .expectBody();
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            value = {
                "/locks | text/html,application/xhtml+xml,application/xml;q=0.9,*/*;q=0.8 | text/html",
                "/locks | text/html | text/html",
                "/locks | */* | application/vnd.spring-boot.actuator.v3+json",
                "/locks | application/json | application/json",
                "/locks | application/vnd.spring-boot.actuator.v2+json | application/vnd.spring-boot.actuator.v2+json",
                "/locks | application/json, text/event-stream | application/json",
                // the default of HttpURLConnection
                "/locks | text/html, image/gif, image/jpeg, *; q=.2, */*; q=.2"
                        + " | application/vnd.spring-boot.actuator.v3+json",
                "/locks/typed | text/html,application/xhtml+xml,*/*;q=0.8"
                        + " | application/vnd.spring-boot.actuator.v3+json"
            })
    @DisplayName("gives the web page to a browser, and JSON to every other client")
    void negotiatesTheContentType(String path, String accept, String type) {
        Lease lease = acquire("typed");
        web.get()
                .uri(uri(path))
                .header("Accept", accept)
                .exchange()
                .expectStatus()
                .isOk()
                .expectHeader()
                .contentTypeCompatibleWith(type)
                .expectBody();
        assertThat(lease.release().block(PATIENCE)).isTrue();
    }

    @Test
    @DisplayName("sends the web page its updates")
    void sendsUpdates() {
        Lease lease = acquire("polled:1");
        eventually(() -> web.get()
                .uri(uri("/locks?view=overview"))
                .exchange()
                .expectBody(String.class)
                .value(update -> assertThat(update).contains("polled:1")));
        assertThat(lease.release().block(PATIENCE)).isTrue();
    }

    @Test
    @DisplayName("releases no lock on DELETE")
    void rejectsDelete() {
        Lease lease = acquire("kept:1");
        web.delete()
                .uri(uri("/locks/kept:1"))
                .exchange()
                .expectStatus()
                .isEqualTo(405)
                .expectBody();
        assertThat(lease.isValid()).isTrue();
        assertThat(lease.release().block(PATIENCE)).isTrue();
    }

    @Test
    @DisplayName("reports a job that ran and a job that was skipped")
    void reportsCompletedAndSkippedJobs() {
        LockRequest job = LockRequest.of("nightly-report").group("nightly");
        Lease elsewhere = Objects.requireNonNull(LockClient.create(context.getBean(InMemoryLockBackend.class))
                .tryAcquire(job)
                .block(PATIENCE));
        locks.tryWithLock(job, lease -> Mono.just("ran")).block(PATIENCE);
        assertThat(elsewhere.release().block(PATIENCE)).isTrue();
        assertThat(locks.tryWithLock(job, lease -> Mono.just("ran")).block(PATIENCE))
                .isEqualTo("ran");

        JsonNode group = element(json("/locks").required("groups"), "group", "nightly");
        assertThat(group.required("acquired").asInt()).isOne();
        assertThat(group.required("busy").asInt()).isOne();
        assertThat(Instant.parse(group.required("lastBusy").asString())).isAfter("2026-01-01T00:00:00Z");
        assertThat(Duration.parse(group.required("lastHeldFor").asString())).isPositive();
        assertThat(timed("reactive.lock.acquire?tag=lock:nightly&tag=outcome:busy"))
                .isOne();
        assertThat(timed("reactive.lock.hold?tag=lock:nightly")).isOne();
    }

    private static int timed(String meter) {
        return element(json("/metrics/" + meter).required("measurements"), "statistic", "COUNT")
                .required("value")
                .asInt();
    }

    @Test
    @DisplayName("includes the locks in its health, but not in its liveness")
    void includesLocksInHealthButNotInLiveness() {
        get("/health")
                .jsonPath("$.components.reactiveLock.status")
                .isEqualTo("UP")
                .jsonPath("$.components.reactiveLock.details.backend")
                .isEqualTo("InMemoryLockBackend")
                .jsonPath("$.components.reactiveLock.details.consistency")
                .isEqualTo("LINEARIZABLE");
        get("/health/liveness").jsonPath("$.components.reactiveLock").doesNotExist();
    }

    @Test
    @DisplayName("times a lock once, though it is observed")
    void timesAnObservedLockOnce() {
        assertThat(context.getBean(ObservationRegistry.class).isNoop()).isFalse();
        assertThat(locks.withLock(LockRequest.of("once:1"), lease -> Mono.just("done"))
                        .block(PATIENCE))
                .isEqualTo("done");

        MeterRegistry meters = context.getBean(MeterRegistry.class);
        assertThat(meters.get("reactive.lock.hold").tag("lock", "once").timers())
                .isNotEmpty();
        assertThat(meters.find("reactive.lock.observed.hold").meters()).isEmpty();
        assertThat(meters.find("reactive.lock.observed.acquire").meters()).isEmpty();
        assertThat(meters.getMeters())
                .noneMatch(meter -> meter.getId().getName().startsWith("reactive.lock.observed"));
    }
}
