package io.reactivelock.quarkus.internal;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.lettuce.core.RedisURI;
import io.reactivelock.fencing.FencingGuard;
import io.reactivelock.fencing.FencingGuardOptions;
import java.time.Duration;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class SettingsTest {
    @Test
    void createsTheSchemaAndLocksInRedisByDefault() {
        Settings settings = Fixtures.settings();

        assertThat(settings.initializesSchema).isTrue();
        assertThat(settings.storesLocksInDatabase).isFalse();
        assertThat(settings.applyTo(FencingGuardOptions.defaults()).cleanupAge())
                .isEmpty();
    }

    @ParameterizedTest
    @CsvSource({"0, 0", "0d, 0", "7d, 7"})
    void passesTheCleanupAgeToTheGuard(String age, int days) {
        Settings settings = Fixtures.settings("reactive-lock.fencing.cleanup-age=" + age);

        assertThat(settings.applyTo(FencingGuardOptions.defaults()).cleanupAge())
                .contains(Duration.ofDays(days));
        assertThat(settings.applyToSecondary(FencingGuardOptions.defaults()).cleanupAge())
                .contains(Duration.ZERO);
    }

    @Test
    void rejectsACleanupAgeBelowTheLeaseTime() {
        assertThatIllegalArgumentException()
                .isThrownBy(() -> Fixtures.settings(
                        "reactive-lock.fencing.cleanup-age=10m", "reactive-lock.defaults.lease-time=1h"))
                .withMessageContaining("must exceed the lease time of reactive-lock.defaults");
    }

    @Test
    void rejectsAGuardThatWouldIgnoreTheCleanupAge() {
        Settings settings = Fixtures.settings("reactive-lock.fencing.cleanup-age=365d");

        assertThatIllegalArgumentException()
                .isThrownBy(() -> settings.requireAppliedTo(FencingGuard.class, FencingGuardOptions.defaults()))
                .withMessageContaining("would delete fences after 30 days");
    }

    @ParameterizedTest
    @CsvSource({
        "store, memory, must be jdbc or redis",
        "store, redis://:secret@host, but was redis:...",
        "initialize-schema, true, must be always or never",
        "defaults.lease-time, 1ms, 10ms",
        "defaults.wait-time, long, a duration such as 30s",
        "web.retry-after, 0, more than 0",
        "fencing.cleanup-age, 30, but was 30s"
    })
    void namesThePropertyOfAWrongValue(String key, String value, String rule) {
        assertThatIllegalArgumentException()
                .isThrownBy(() -> Fixtures.settings("reactive-lock." + key + "=" + value))
                .withMessageContainingAll("reactive-lock." + key, rule);
    }

    @ParameterizedTest
    @CsvSource({
        "reactive-lock.defaults.max-hold=3M, max-hold=3M means minutes",
        "reactive-lock.lease-time=5s, Did you mean reactive-lock.defaults.lease-time?",
        "reactive-lock.warm-up=on, does not know the property reactive-lock.warm-up",
        "reactive.lock.redis.uri=redis://localhost, Did you mean reactive-lock.redis.url?",
        "reactivelock.store=jdbc, Did you mean reactive-lock.store?",
        "quarkus.reactive-lock.store=jdbc, Did you mean reactive-lock.store?",
        "reactive.lock.fencing.enforce.cart=id, does not know the property reactive.lock.fencing.enforce.cart",
        "reactive-lock.store=jdbc reactive-lock.key-prefix=shop, which ignores reactive-lock.key-prefix"
    })
    void rejectsAPropertyThatWouldBeIgnoredOrMisread(String properties, String message) {
        assertThatIllegalArgumentException()
                .isThrownBy(() -> Fixtures.settings(properties.split(" ", -1)))
                .withMessageContaining(message);
    }

    @Test
    void acceptsVariablesThatItHasReadOrThatResembleNoProperty() {
        Settings settings = Fixtures.settings(
                "reactive-lock.key-prefix=shop",
                "reactive.lock.key.prefix=shop",
                "reactive.lock.service.host=127.0.0.1",
                "reactive.lock.redis.port=tcp://127.0.0.1:1",
                "reactivelock.redis=redis://localhost",
                "reactive.lock.fencing.enforce.item=sku",
                "reactive-lock.fencing.enforce.item=sku");

        assertThat(settings.enforcedTables).isEqualTo(Map.of("item", "sku"));
    }

    @ParameterizedTest
    @CsvSource({"redis://localhost:7000/2, separate", "redis://:inline@localhost:7000/2, inline"})
    void usesTheRedisOfTheApplication(String host, String password) {
        RedisURI uri = LockBeans.applicationRedis(
                Fixtures.settings("quarkus.redis.hosts=" + host, "quarkus.redis.password=separate"));

        assertThat(uri.getPort()).isEqualTo(7000);
        assertThat(uri.getDatabase()).isEqualTo(2);
        assertThat(uri.getCredentialsProvider().resolveCredentials().block().getPassword())
                .isEqualTo(password.toCharArray());
    }

    @ParameterizedTest
    @ValueSource(strings = {"client-type=sentinel", "tls.enabled=true", "tls-configuration-name=internal"})
    void rejectsRedisSettingsThatItWouldIgnore(String property) {
        Settings settings = Fixtures.settings("quarkus.redis.hosts=redis://localhost", "quarkus.redis." + property);

        assertThatThrownBy(() -> LockBeans.applicationRedis(settings))
                .hasMessageContaining("set reactive-lock.redis.url");
    }

    @Test
    void neverGuessesAStore() {
        assertThatThrownBy(() -> LockBeans.applicationRedis(Fixtures.settings()))
                .hasMessageContaining("reactive-lock.store=jdbc");
    }
}
