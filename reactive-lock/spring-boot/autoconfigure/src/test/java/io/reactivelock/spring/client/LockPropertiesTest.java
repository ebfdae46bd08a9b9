package io.reactivelock.spring.client;

import static io.reactivelock.spring.client.StartFailures.find;
import static org.assertj.core.api.Assertions.assertThat;

import io.reactivelock.LockClient;
import io.reactivelock.LockClientOptions;
import io.reactivelock.LockRequest;
import io.reactivelock.fencing.FencingGuardOptions;
import io.reactivelock.spi.LockBackend;
import io.reactivelock.spring.LockProfiles;
import io.reactivelock.spring.internal.StartupException;
import io.reactivelock.testkit.InMemoryLockBackend;
import java.time.Duration;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.context.properties.EnableConfigurationProperties;
import org.springframework.boot.context.properties.bind.BindException;
import org.springframework.boot.context.properties.source.InvalidConfigurationPropertyValueException;
import org.springframework.boot.test.context.assertj.AssertableApplicationContext;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.boot.test.context.runner.ContextConsumer;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;

@DisplayName("The properties of locks and guard")
class LockPropertiesTest {
    private static final ApplicationContextRunner RUNNER = new ApplicationContextRunner()
            .withConfiguration(
                    AutoConfigurations.of(ReactiveLockAutoConfiguration.class, RedisLockAutoConfiguration.class))
            .withBean(LockBackend.class, InMemoryLockBackend::create);

    private static final ApplicationContextRunner ON_REDIS = new ApplicationContextRunner()
            .withConfiguration(
                    AutoConfigurations.of(ReactiveLockAutoConfiguration.class, RedisLockAutoConfiguration.class))
            .withPropertyValues("reactive-lock.redis.url=redis://localhost:1");

    private static final ApplicationContextRunner GUARD =
            new ApplicationContextRunner().withUserConfiguration(GuardOptions.class);

    @Configuration(proxyBeanMethods = false)
    @EnableConfigurationProperties(FencingGuardProperties.class)
    static class GuardOptions {
        @Bean
        FencingGuardOptions guardOptions(FencingGuardProperties properties) {
            return properties.options();
        }
    }

    @Test
    @DisplayName("keep the library's defaults if none is set")
    void keepTheLibraryDefaultsIfUnset() {
        RUNNER.run(context -> {
            assertThat(context.getBean(LockClient.class).options())
                    .usingRecursiveComparison()
                    .isEqualTo(LockClientOptions.defaults());
            LockProfiles profiles = context.getBean(LockProfiles.class);
            assertThat(profiles.request("order:42"))
                    .isEqualTo(LockRequest.of("order:42").maxHold(Duration.ofHours(1)));
            assertThat(profiles.withoutDefaultMaxHold().request("order:42")).isEqualTo(LockRequest.of("order:42"));
            assertThat(profiles.names()).isEmpty();
        });
        GUARD.run(context -> assertThat(context.getBean(FencingGuardOptions.class))
                .usingRecursiveComparison()
                .isEqualTo(FencingGuardOptions.defaults()));
    }

    @Test
    @DisplayName("reach the client")
    void reachTheClient() {
        RUNNER.withPropertyValues(
                        "reactive-lock.client.min-back-off=3ms",
                        "reactive-lock.client.max-back-off=4ms",
                        "reactive-lock.client.max-waiters=5",
                        "reactive-lock.client.local-hand-off-leases=6",
                        "reactive-lock.client.local-hand-off-time=7ms",
                        "reactive-lock.client.dispose-timeout=8s",
                        "reactive-lock.client.suspend-detection=false")
                .run(context -> assertThat(context.getBean(LockClient.class).options())
                        .usingRecursiveComparison()
                        .isEqualTo(LockClientOptions.defaults()
                                .backOff(Duration.ofMillis(3), Duration.ofMillis(4))
                                .maxWaiters(5)
                                .localHandOff(6, Duration.ofMillis(7))
                                .disposeTimeout(Duration.ofSeconds(8))
                                .withoutSuspendDetection()));
    }

    @Test
    @DisplayName("reach the guard, even if a timeout is set beyond the default of the other")
    void reachTheGuard() {
        GUARD.withPropertyValues(
                        "reactive-lock.fencing.lock-timeout=40s",
                        "reactive-lock.fencing.reply-timeout=50s",
                        "reactive-lock.fencing.idle-in-transaction-timeout=9s",
                        "reactive-lock.fencing.silence-limit=0",
                        "reactive-lock.fencing.grants=2")
                .run(context -> assertThat(context.getBean(FencingGuardOptions.class))
                        .usingRecursiveComparison()
                        .isEqualTo(FencingGuardOptions.defaults()
                                .replyTimeout(Duration.ofSeconds(50))
                                .lockTimeout(Duration.ofSeconds(40))
                                .idleInTransactionTimeout(Duration.ofSeconds(9))
                                .silenceLimit(Duration.ZERO)
                                .grants(2)));
        GUARD.withPropertyValues("reactive-lock.fencing.lock-timeout=1s", "reactive-lock.fencing.reply-timeout=2s")
                .run(context -> assertThat(
                                context.getBean(FencingGuardOptions.class).replyTimeout())
                        .isEqualTo(Duration.ofSeconds(2)));
    }

    @Test
    @DisplayName("give a profile its own values, and the defaults for the rest")
    void fillAProfileFromItsOwnValuesAndTheDefaults() {
        RUNNER.withPropertyValues(
                        "reactive-lock.defaults.lease-time=20s",
                        "reactive-lock.defaults.wait-time=2s",
                        "reactive-lock.defaults.max-hold=5m",
                        "reactive-lock.defaults.drift-margin=1s",
                        "reactive-lock.profiles.payments.lease-time=10s",
                        "reactive-lock.profiles.payments.renewal-interval=1s",
                        "reactive-lock.profiles.payments.drift-margin=8s",
                        "reactive-lock.profiles.jobs.renewal=false",
                        "reactive-lock.profiles.jobs.hold-at-least=15s")
                .run(context -> {
                    LockProfiles profiles = context.getBean(LockProfiles.class);
                    LockRequest defaults = LockRequest.of("order:42")
                            .leaseTime(Duration.ofSeconds(20))
                            .waitTime(Duration.ofSeconds(2))
                            .maxHold(Duration.ofMinutes(5))
                            .driftMargin(Duration.ofSeconds(1));
                    assertThat(profiles.request("order:42")).isEqualTo(defaults);
                    // this margin and this interval are valid only with the profile's lease time
                    assertThat(profiles.request("payments", "order:42"))
                            .isEqualTo(LockRequest.of("order:42")
                                    .leaseTime(Duration.ofSeconds(10))
                                    .renewalInterval(Duration.ofSeconds(1))
                                    .driftMargin(Duration.ofSeconds(8))
                                    .waitTime(Duration.ofSeconds(2))
                                    .maxHold(Duration.ofMinutes(5))
                                    .group("payments"));
                    assertThat(profiles.request("jobs", "order:42"))
                            .isEqualTo(defaults.withoutRenewal()
                                    .holdAtLeast(Duration.ofSeconds(15))
                                    .group("jobs"));
                    assertThat(profiles.names()).containsExactly("jobs", "payments");
                });
    }

    @Test
    @DisplayName("enable renewal in a profile that sets an interval, even if the defaults disable it")
    void enableRenewalInAProfileWithAnInterval() {
        RUNNER.withPropertyValues(
                        "reactive-lock.defaults.renewal=false", "reactive-lock.profiles.a.renewal-interval=1s")
                .run(context -> {
                    LockProfiles profiles = context.getBean(LockProfiles.class);
                    assertThat(profiles.request("x").renewalInterval()).isEmpty();
                    assertThat(profiles.request("a", "x").renewalInterval()).contains(Duration.ofSeconds(1));
                });
    }

    @ParameterizedTest
    @DisplayName("name the property, the value and the rule if a value is out of range")
    @CsvSource(delimiter = '|', textBlock = """
        profiles.payments.lease-time=1ms      | profiles.payments.lease-time      | PT0.001S | Lease time must be between 10ms and
        profiles.payments.hold-at-least=31s   | profiles.payments.hold-at-least   | PT31S    | at most the lease time (30s)
        profiles.payments.renewal-interval=9m | profiles.payments.renewal-interval | PT9M    | less than the lease time minus the drift margin
        profiles.payments.drift-margin=30s    | profiles.payments.drift-margin    | PT30S    | less than the lease time (30s), but was
        defaults.wait-time=0s                 | defaults.wait-time                | PT0S     | To try a lock once, use tryWithLock
        defaults.max-hold=-1s                 | defaults.max-hold                 | PT-1S    | Maximum hold time must be positive
        client.min-back-off=2s                | client.min-back-off               | PT2S     | at most the longest one (1s), but was 2s
        client.max-back-off=1ms               | client.max-back-off               | PT0.001S | at most the longest one (1ms), but was 20ms
        client.max-waiters=0                  | client.max-waiters                | 0        | 1 or more, but was 0
        client.local-hand-off-leases=0        | client.local-hand-off-leases      | 0        | 1 or more, but was 0
        client.local-hand-off-time=0ms        | client.local-hand-off-time        | PT0S     | Local hand-off time must be between 1ms
        client.dispose-timeout=0s             | client.dispose-timeout            | PT0S     | Dispose timeout must be between 1ms
        """)
    void rejectALockValueOutOfRange(String given, String name, String value, String rule) {
        RUNNER.withPropertyValues("reactive-lock." + given).run(refuses(name, value, rule));
    }

    @Test
    @DisplayName("name the source of an inherited value that conflicts with a profile")
    void nameTheSourceOfAConflictingValue() {
        RUNNER.withPropertyValues(
                        "reactive-lock.defaults.renewal-interval=10s", "reactive-lock.profiles.a.lease-time=5s")
                .run(refuses(
                        "profiles.a.renewal-interval",
                        "PT10S",
                        "The value is inherited from reactive-lock.defaults.renewal-interval and conflicts with this"
                                + " profile: the renewal"));
        RUNNER.withPropertyValues(
                        "reactive-lock.defaults.renewal-interval=1h", "reactive-lock.profiles.a.lease-time=5s")
                .run(refuses("defaults.renewal-interval", "PT1H", "less than the lease time"));
        RUNNER.withPropertyValues(
                        "reactive-lock.profiles.a.renewal=false", "reactive-lock.profiles.a.renewal-interval=1s")
                .run(refuses("profiles.a.renewal-interval", "PT1S", "(reactive-lock.profiles.a.renewal=false)"));
        String tooLong = "p".repeat(101);
        RUNNER.withPropertyValues("reactive-lock.profiles." + tooLong + ".lease-time=5s")
                .run(refuses("profiles." + tooLong, tooLong, "1 to 100 characters"));
    }

    @ParameterizedTest
    @DisplayName("name the property of Redis or of the guard if a value is out of range")
    @CsvSource(delimiter = '|', textBlock = """
        key-prefix=a b                        | key-prefix                        | a b      | 1 to 64 letters, digits
        redis.legacy-key-prefix=lock          | redis.legacy-key-prefix           | lock     | must differ
        redis.claim-time=1ms                  | redis.claim-time                  | PT0.001S | Claim time must be from
        replicas.timeout=0s                   | replicas.timeout                  | PT0S     | at least
        replicas.count=-1                     | replicas.count                    | -1       | 1 or more, not -1
        fencing.lock-timeout=1m               | fencing.lock-timeout              | PT1M     | longer than the lock timeout (1m), but was 30s
        fencing.reply-timeout=4s              | fencing.reply-timeout             | PT4S     | longer than the lock timeout (5s), but was 4s
        fencing.idle-in-transaction-timeout=0 | fencing.idle-in-transaction-timeout | PT0S   | Idle-in-transaction timeout must be from
        fencing.silence-limit=300             | fencing.silence-limit             | PT0.3S   | or zero for no limit, but was 300ms
        fencing.grants=0                      | fencing.grants                    | 0        | 1 or more, but was 0
        """)
    void rejectARedisOrGuardValueOutOfRange(String given, String name, String value, String rule) {
        (given.startsWith("fencing") ? GUARD : ON_REDIS)
                .withPropertyValues("reactive-lock.replicas.count=1", "reactive-lock." + given)
                .run(refuses(name, value, rule));
    }

    @ParameterizedTest
    @DisplayName("reject an unknown key, because a typo would leave another value in force")
    @CsvSource({
        "defaults.lease-tme, 5s",
        "profiles.payments.lease-tme, 5s",
        "profiles.payments.waitTimes, 5s",
    })
    void rejectAnUnknownKey(String name, String value) {
        RUNNER.withPropertyValues(
                        "reactive-lock." + name + '=' + value, "reactive-lock.profiles.payments.lease-time=9s")
                .run(refuses(name, value, "Use one of lease-time, wait-time"));
    }

    @Test
    @DisplayName("reject a switch that is neither true nor false")
    void rejectASwitchThatIsNotABoolean() {
        RUNNER.withPropertyValues("reactive-lock.enabled=ture").run(context -> {
            BindException invalid = find(context.getStartupFailure(), BindException.class);
            assertThat(invalid).hasMessageContaining("reactive-lock.enabled");
        });
    }

    @ParameterizedTest
    @DisplayName("leave the locks on unless their switch means false")
    @CsvSource({"''", "on", "1"})
    void leaveTheLocksOn(String value) {
        RUNNER.withPropertyValues("reactive-lock.enabled=" + value)
                .run(context -> assertThat(context).hasSingleBean(LockProfiles.class));
    }

    @Test
    @DisplayName("count as unset if they are empty")
    void countAsUnsetIfEmpty() {
        ApplicationContextRunner redis = ON_REDIS.withPropertyValues(
                "reactive-lock.key-prefix=",
                "reactive-lock.redis.legacy-key-prefix=",
                "reactive-lock.replicas.count=",
                "reactive-lock.client.max-waiters=",
                "reactive-lock.client.suspend-detection=",
                "reactive-lock.defaults.lease-time=");
        redis.run(context -> {
            assertThat(context.getBean(LockClient.class).options().maxWaiters())
                    .isEqualTo(LockClientOptions.defaults().maxWaiters());
            assertThat(context.getBean(LockProfiles.class).request("x"))
                    .isEqualTo(LockRequest.of("x").maxHold(Duration.ofHours(1)));
        });
        GUARD.withPropertyValues("reactive-lock.fencing.grants=", "reactive-lock.fencing.lock-timeout=")
                .run(context -> assertThat(context.getBean(FencingGuardOptions.class))
                        .usingRecursiveComparison()
                        .isEqualTo(FencingGuardOptions.defaults()));
    }

    @ParameterizedTest
    @DisplayName("report an invalid URL without its password")
    @ValueSource(
            strings = {
                "http://me:secret@host",
                "redis://me:secret#1@host:1",
                "redis://me:secret",
                "redis://host:6379/secret@host:1",
                "host:6379",
                "redis://one:1,two:2",
                "redis://lock_store:6379",
                "redis-sentinel://secret@one:1",
                "redis://host:1?password=secret^"
            })
    void reportAnInvalidUrlWithoutItsPassword(String url) {
        ON_REDIS.withPropertyValues("reactive-lock.redis.url=" + url).run(context -> {
            StartupException refusal = find(context.getStartupFailure(), StartupException.class);
            assertThat(refusal)
                    .hasMessage(
                            "Invalid value for configuration property 'reactive-lock.redis.url': it is not a Redis URI.")
                    .hasNoCause();
            assertThat(refusal.analysis().getAction())
                    .contains("Percent-encode")
                    .doesNotContain("secret");
        });
    }

    private static ContextConsumer<AssertableApplicationContext> refuses(String name, String value, String rule) {
        return context -> {
            assertThat(context).hasFailed();
            InvalidConfigurationPropertyValueException refusal =
                    find(context.getStartupFailure(), InvalidConfigurationPropertyValueException.class);
            assertThat(refusal.getName()).isEqualTo("reactive-lock." + name);
            assertThat(String.valueOf(refusal.getValue())).isEqualTo(value);
            assertThat(refusal.getReason()).contains(rule).endsWith(".");
            assertThat(context).getFailure().hasMessageNotContaining("Can't overwrite cause");
        };
    }
}
