package io.reactivelock.spring.client;

import static io.reactivelock.Waiting.PATIENCE;
import static io.reactivelock.Waiting.waitUntil;
import static org.assertj.core.api.Assertions.assertThat;

import io.lettuce.core.RedisClient;
import io.lettuce.core.api.sync.RedisCommands;
import io.lettuce.core.resource.ClientResources;
import io.reactivelock.Lease;
import io.reactivelock.LeaseLostException;
import io.reactivelock.LockClient;
import io.reactivelock.LockClientDisposedException;
import io.reactivelock.LockObserver;
import io.reactivelock.LockRequest;
import io.reactivelock.spring.internal.StartupException;
import io.reactivelock.testservers.Ports;
import io.reactivelock.testservers.RedisServer;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.assertj.core.api.InstanceOfAssertFactories;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.springframework.boot.ApplicationRunner;
import org.springframework.boot.WebApplicationType;
import org.springframework.boot.autoconfigure.ImportAutoConfiguration;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.boot.data.redis.autoconfigure.DataRedisAutoConfiguration;
import org.springframework.boot.data.redis.autoconfigure.DataRedisReactiveAutoConfiguration;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.core.env.Environment;
import org.springframework.data.redis.core.StringRedisTemplate;
import reactor.core.publisher.Mono;

/** Starts and stops whole applications on a real Redis. */
@DisplayName("The locks of an application")
@ExtendWith(OutputCaptureExtension.class)
@Tag("full")
class LockLifecycleTest {
    private static final LockRequest ITEM =
            LockRequest.of("item:1").waitTime(PATIENCE).leaseTime(Duration.ofMinutes(10));

    private static RedisServer server;
    private static RedisClient admin;

    private final String prefix = "t" + UUID.randomUUID();

    @Configuration(proxyBeanMethods = false)
    @ImportAutoConfiguration({
        DataRedisAutoConfiguration.class,
        DataRedisReactiveAutoConfiguration.class,
        RedisLockAutoConfiguration.class,
        ReactiveLockAutoConfiguration.class
    })
    static class LockingApplication {
        final CompletableFuture<String> queued = new CompletableFuture<>();
        final CompletableFuture<Integer> connectionsAtFirstRunner = new CompletableFuture<>();

        /** The warm-up leaves out an application in which no bean uses the locks. */
        record Shop(LockClient locks) {}

        @Bean
        Shop shop(LockClient locks) {
            return new Shop(locks);
        }

        @Bean
        LockObserver waiting() {
            return new LockObserver() {
                @Override
                public void acquireQueued(Acquire acquire) {
                    queued.complete(acquire.name());
                }
            };
        }

        @Bean
        ApplicationRunner connectionsSeen(Environment environment) {
            return arguments -> connectionsAtFirstRunner.complete(
                    connections(Objects.requireNonNull(environment.getProperty("spring.data.redis.client-name"))));
        }
    }

    @BeforeAll
    static void connect() {
        server = RedisServer.shared();
        admin = RedisClient.create(server.uri());
    }

    @AfterAll
    static void disconnect() {
        admin.shutdown();
    }

    private ConfigurableApplicationContext start(String... properties) {
        return new SpringApplicationBuilder(LockingApplication.class)
                .web(WebApplicationType.NONE)
                .properties(
                        "spring.data.redis.url=" + server.uri(),
                        "spring.data.redis.client-name=" + prefix,
                        "reactive-lock.client.dispose-timeout=2m",
                        "reactive-lock.key-prefix=" + prefix)
                .run(Stream.of(properties).map(property -> "--" + property).toArray(String[]::new));
    }

    private static int connections(String name) {
        try (var connection = admin.connect()) {
            return (int) connection
                    .sync()
                    .clientList()
                    .lines()
                    .filter(it -> it.contains(" name=" + name + ' '))
                    .count();
        }
    }

    private List<String> locksOnServer() {
        try (var connection = admin.connect()) {
            RedisCommands<String, String> redis = connection.sync();
            // a free lock keeps only its last token, which is a shorter value
            return redis.keys(prefix + ":*").stream()
                    .filter(key -> !key.contains(":wake:")) // heartbeats, which expire by themselves
                    .filter(key -> !key.endsWith("}") || redis.strlen(key) > 24)
                    .toList();
        }
    }

    @Test
    @DisplayName("C7: do not block its shutdown if the event loops have already ended")
    void closesAfterItsEventLoops() throws Exception {
        ConfigurableApplicationContext application = start("reactive-lock.client.dispose-timeout=1s");
        application.getBean(LockClient.class).acquire(ITEM).block(PATIENCE);
        application
                .getBean(ClientResources.class)
                .shutdown(0, 1, TimeUnit.SECONDS)
                .get(PATIENCE.toSeconds(), TimeUnit.SECONDS);

        CompletableFuture.runAsync(application::close, task -> new Thread(task, "closing").start())
                .get(PATIENCE.toSeconds(), TimeUnit.SECONDS);

        assertThat(application.isActive()).isFalse();
    }

    @Test
    @DisplayName("have no holder and no waiter after it closes with work in flight")
    void closesWithWorkInFlight() throws Exception {
        CompletableFuture<Lease> held = new CompletableFuture<>();
        CompletableFuture<Object> work;
        CompletableFuture<Lease> waiter;
        try (ConfigurableApplicationContext application = start()) {
            LockClient locks = application.getBean(LockClient.class);
            work = locks.withLock(ITEM, lease -> Mono.never().doOnSubscribe(s -> held.complete(lease)))
                    .toFuture();
            held.get(PATIENCE.toSeconds(), TimeUnit.SECONDS);
            waiter = locks.acquire(ITEM).toFuture();
            application.getBean(LockingApplication.class).queued.get(PATIENCE.toSeconds(), TimeUnit.SECONDS);
            // a local waiter joins the server's queue after a while
            waitUntil(() -> locksOnServer().size() == 3);
        }

        assertThat(locksOnServer()).isEmpty();
        assertThat(connections(prefix)).isZero();
        assertThat(work)
                .failsWithin(PATIENCE)
                .withThrowableOfType(ExecutionException.class)
                .withCauseInstanceOf(LeaseLostException.class)
                .withMessageContaining("DISPOSED");
        assertThat(waiter)
                .failsWithin(PATIENCE)
                .withThrowableOfType(ExecutionException.class)
                .withCauseInstanceOf(LockClientDisposedException.class);
    }

    @Test
    @DisplayName("stay held through a pause and a stop of its context, and can be acquired afterwards")
    void keepsWorkingAfterPauseAndStop() {
        try (ConfigurableApplicationContext application = start()) {
            LockClient locks = application.getBean(LockClient.class);
            Lease before = Objects.requireNonNull(locks.acquire(ITEM).block(PATIENCE));

            application.pause();
            application.restart();
            assertTakesLocks(locks, "after the pause");

            application.stop();
            application.start();
            assertTakesLocks(locks, "after the stop");

            assertThat(application.getBean(StringRedisTemplate.class).hasKey(prefix))
                    .isFalse();
            assertThat(before.isValid()).isTrue();
            assertThat(before.release().block(PATIENCE)).isTrue();
        }
    }

    private static void assertTakesLocks(LockClient locks, String when) {
        String done = locks.withLock(LockRequest.of("item:2").waitTime(PATIENCE), lease -> Mono.just(when))
                .block(PATIENCE);
        assertThat(done).isEqualTo(when);
    }

    @Test
    @DisplayName("are connected before its own runners, unless that is switched off")
    void connectsAtStart() throws Exception {
        try (ConfigurableApplicationContext application = start("reactive-lock.warm-up-timeout=2m")) {
            assertThat(connectionsAtFirstRunner(application)).isEqualTo(3);
        }
        try (ConfigurableApplicationContext application = start("reactive-lock.warm-up=off")) {
            assertThat(connectionsAtFirstRunner(application)).isZero();
        }
    }

    private static int connectionsAtFirstRunner(ConfigurableApplicationContext application) throws Exception {
        return application
                .getBean(LockingApplication.class)
                .connectionsAtFirstRunner
                .get(PATIENCE.toSeconds(), TimeUnit.SECONDS);
    }

    @Test
    @DisplayName("only log a warning if Redis is unreachable at startup")
    void startsWithoutRedis(CapturedOutput output) {
        try (ConfigurableApplicationContext application = start("spring.data.redis.url=" + unreachableUrl())) {
            assertThat(application.isRunning()).isTrue();
            assertThat(output).contains("the lock backend is unreachable: ", "; the first acquire tries again");
        }
    }

    @Test
    @DisplayName("fail its startup with advice if they are required and Redis is unreachable")
    void doesNotStartWithoutRedis(CapturedOutput output) {
        String url = unreachableUrl();

        assertThat(catchThrowableOfStart("spring.data.redis.url=" + url, "reactive-lock.warm-up=required"))
                .isInstanceOf(StartupException.class);
        assertThat(output)
                .contains("APPLICATION FAILED TO START")
                .contains("requires its locks at startup (reactive-lock.warm-up=required)")
                .contains("Check that Redis is running");
    }

    @Test
    @DisplayName("fail its startup with advice on a static list of a master and its replicas")
    void refusesMasterReplica(CapturedOutput output) {
        assertThat(catchThrowableOfStart("spring.data.redis.masterreplica.nodes=localhost:1,localhost:2"))
                .asInstanceOf(InstanceOfAssertFactories.THROWABLE)
                .hasRootCauseInstanceOf(StartupException.class);
        assertThat(output)
                .contains("static list of a master and its replicas")
                .contains("Set reactive-lock.redis.url=redis://HOST:6379 to the server for the locks");
    }

    private Throwable catchThrowableOfStart(String... properties) {
        try (ConfigurableApplicationContext application = start(properties)) {
            throw new AssertionError("started: " + application.isRunning());
        } catch (RuntimeException e) {
            return e;
        }
    }

    /** Returns an address on which no server listens. */
    private static String unreachableUrl() {
        return "redis://127.0.0.1:" + Ports.free();
    }
}
