package io.reactivelock.spring.client;

import static org.assertj.core.api.Assertions.assertThat;

import io.reactivelock.LockClient;
import io.reactivelock.spring.LockProfiles;
import io.reactivelock.spring.Locked;
import io.reactivelock.spring.internal.StrippingBindHandler;
import io.reactivelock.spring.locked.LockedAutoConfiguration;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;
import org.springframework.boot.WebApplicationType;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.autoconfigure.ImportAutoConfiguration;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.core.env.StandardEnvironment;
import org.springframework.core.env.SystemEnvironmentPropertySource;

@ExtendWith(OutputCaptureExtension.class)
class PropertyWarningsTest {
    @ImportAutoConfiguration({ChosenStoreAutoConfiguration.class, ReactiveLockAutoConfiguration.class})
    static class Application {}

    private static ConfigurableApplicationContext start(Map<String, Object> variables, String... arguments) {
        StandardEnvironment environment = new StandardEnvironment();
        String name = StandardEnvironment.SYSTEM_ENVIRONMENT_PROPERTY_SOURCE_NAME;
        environment.getPropertySources().replace(name, new SystemEnvironmentPropertySource(name, variables));
        return new SpringApplicationBuilder(Application.class)
                .environment(environment)
                .web(WebApplicationType.NONE)
                .properties("spring.main.banner-mode=off")
                .run(arguments);
    }

    @Test
    void warnsOnlyAboutUnknownKeysAndOmitsTheirValues(CapturedOutput log) {
        start(
                        Map.of(
                                "REACTIVE_LOCK_KEY_PREFIX",
                                "a",
                                "REACTIVELOCK_CLIENT_MAXWAITERS",
                                "5",
                                "REACTIVELOCK_POSTGRES",
                                "a",
                                "REACTIVE_LOCK_REDIS_HOST",
                                "a"),
                        "--reactive-lock.redis.uri=redis://:s3cret@127.0.0.1:1",
                        "--reactive-lock.lease-time=5s",
                        "--management.endpoint.locks.role=OPS",
                        "--reactiveLock.warmUpTimeout=5s",
                        "--reactive-lock.profiles.jobs.lease-time=5s",
                        "--reactive-lock.fencing.exclude[0]=a")
                .close();

        assertThat(Pattern.compile("unknown property (\\S+)\\.")
                        .matcher(log.getAll())
                        .results()
                        .map(found -> found.group(1)))
                .containsExactlyInAnyOrder(
                        "reactive-lock.redis.uri",
                        "reactive-lock.lease-time",
                        "management.endpoint.locks.role",
                        "reactive.lock.redis.host");
        assertThat(log).doesNotContain("s3cret");
    }

    @Test
    void warnsAboutADurationWithoutAUnit(CapturedOutput log) {
        start(
                        Map.of(),
                        "--reactive-lock.defaults.lease-time=30",
                        "--reactive-lock.defaults.wait-time=20 ",
                        "--reactive-lock.warm-up-timeout=5s",
                        "--reactive-lock.client.max-waiters=5")
                .close();

        assertThat(log)
                .containsOnlyOnce("lease-time=30 has no unit")
                .containsOnlyOnce("wait-time=20 has no unit")
                .doesNotContain("5s has no unit", "5 has no unit");
    }

    @Test
    void warnsAboutMonthsAValueForAGroupAndSpringsPrefix(CapturedOutput log) {
        start(
                        Map.of("REACTIVELOCK_MYSQL", "a"),
                        "--reactive-lock.defaults.max-hold=3M",
                        "--reactive-lock.defaults.lease-time=PT1M",
                        "--reactive-lock.client=s3cret",
                        "--reactive-lock.client.max-waiters=5",
                        "--reactive-lock.fencing=",
                        "--spring.reactive-lock.fencing.required=true")
                .close();

        assertThat(log)
                .containsOnlyOnce("means minutes, not months")
                .containsOnlyOnce("ignores the value of")
                .contains("max-hold=3M means", "value of reactive-lock.client.")
                .contains("Did you mean reactive-lock.fencing.required?")
                .doesNotContain("s3cret");
    }

    @Test
    void keepsAPaddedConsumerBecauseStoredKeysUseIt(CapturedOutput log) {
        String name = "reactive-lock.idempotency.consumer";
        try (var context = start(Map.of(), "--" + name + "=shop ")) {
            assertThat(StrippingBindHandler.binder(context.getEnvironment())
                            .bind(name, String.class)
                            .get())
                    .isEqualTo("shop ");
        }
        assertThat(log).contains(name + " has surrounding whitespace");
    }

    @Test
    void readsAFileWithAByteOrderMarkAndLeavesOtherPropertiesAlone(@TempDir Path folder, CapturedOutput log)
            throws IOException {
        Path file = Files.writeString(
                folder.resolve("application.properties"),
                "\uFEFFreactive-lock.store=Memory \r\nreactive-lock.defaults.lease-time=${shop.lease}\r\nshop.lease=7s \r\n");

        try (var context = start(Map.of(), "--spring.config.location=" + file.toUri())) {
            assertThat(context.getBeansOfType(LockClient.class)).hasSize(1);
            assertThat(context.getBean(LockProfiles.class).request("a").leaseTime())
                    .isEqualTo(Duration.ofSeconds(7));
            assertThat(StrippingBindHandler.binder(context.getEnvironment())
                            .bind("shop.lease", String.class)
                            .get())
                    .isEqualTo("7s ");
        }
        assertThat(log).doesNotContain("unknown property");
    }

    static class WithoutUnit {
        @Locked(name = "item", leaseTime = "30", waitTime = "5s")
        public void sell() {}
    }

    @Test
    void warnsAboutAnAnnotationsDurationWithoutAUnit(CapturedOutput log) {
        inMemory(LockedAutoConfiguration.class)
                .withBean(WithoutUnit.class)
                .run(context -> assertThat(context).hasNotFailed());

        assertThat(log)
                .containsOnlyOnce("WithoutUnit.sell: leaseTime=30 has no unit")
                .doesNotContain("waitTime");
    }

    @Test
    void onlyWarnsAboutEnforcedTablesOnAnUnsupportedR2dbcDatabase(CapturedOutput log) {
        inMemory(FencingGuardAutoConfiguration.class)
                .withBean(OtherDatabase.class)
                .withPropertyValues("reactive-lock.fencing.enforce.item='item:' || sku")
                .run(context -> assertThat(context).hasNotFailed());

        assertThat(log).contains("The tables [item] are not enforced");
    }

    private static ApplicationContextRunner inMemory(Class<?> configuration) {
        return new ApplicationContextRunner()
                .withConfiguration(AutoConfigurations.of(
                        ChosenStoreAutoConfiguration.class, ReactiveLockAutoConfiguration.class, configuration))
                .withPropertyValues("reactive-lock.store=memory");
    }
}
