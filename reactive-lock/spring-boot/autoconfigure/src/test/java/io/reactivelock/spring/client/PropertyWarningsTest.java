package io.reactivelock.spring.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;

import io.reactivelock.LockClient;
import io.reactivelock.spring.LockProfiles;
import io.reactivelock.spring.internal.StrippingBindHandler;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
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

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            reactive-lock.redis.uri=s3cret         | Did you mean reactive-lock.redis.url?
            reactive-lock.lease-time=5s            | Did you mean reactive-lock.defaults.lease-time?
            reactive-lock.colour=s3cret            | does not know the property reactive-lock.colour
            reactivelock.stor=memory               | Did you mean reactive-lock.store?
            management.endpoint.locks.role=OPS     | Did you mean management.endpoint.locks.roles?
            spring.reactive-lock.key-prefix=s3cret | Did you mean reactive-lock.key-prefix?
            reactive-lock.client=s3cret            | reactive-lock.client is a group
            reactive-lock.defaults.lease-time=30   | lease-time=30 has no unit
            reactive-lock.defaults.max-hold=3M     | max-hold=3M means minutes, not months
            """)
    void aMistakeFailsStartupWithoutShowingASecret(String property, String message) {
        assertThat(catchThrowable(() -> start(Map.of(), "--" + property)))
                .hasStackTraceContaining(message)
                .hasMessageNotContaining("s3cret");
    }

    @Test
    void rejectsAVariableThatResemblesAProperty() {
        assertThatThrownBy(() -> start(Map.of("REACTIVE_LOCK_REDIS_URI", "redis://127.0.0.1:1")))
                .hasMessageContaining("Did you mean reactive-lock.redis.url?");
    }

    @Test
    void acceptsEverySpellingOfAPropertyAndTheVariablesOfOtherSoftware() {
        Map<String, Object> variables = Map.of(
                "REACTIVE_LOCK_KEY_PREFIX", "a",
                "REACTIVELOCK_CLIENT_MAXWAITERS", "5",
                "REACTIVELOCK_POSTGRES", "a",
                "REACTIVELOCK_MYSQL", "a",
                "REACTIVE_LOCK_PORT", "tcp://127.0.0.1:1",
                "REACTIVE_LOCK_SERVICE_HOST", "127.0.0.1",
                "REACTIVE_LOCK_REDIS_PORT", "tcp://127.0.0.1:1");

        try (var context = start(
                variables,
                "--reactive-lock.store=memory",
                "--reactiveLock.warmUpTimeout=5s",
                "--reactive-lock.fencing.silence-limit=0",
                "--reactive-lock.profiles.jobs.lease-time=PT1M",
                "--reactive-lock.fencing=",
                "--reactive-lock.fencing.required=true",
                "--reactive-lock.fencing.exclude[0]=a",
                "--reactivelock.seed=1")) {
            assertThat(context.getBean(LockClient.class).options().maxWaiters()).isEqualTo(5);
        }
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
    void readsAFileWithAByteOrderMarkAndLeavesOtherPropertiesAlone(@TempDir Path folder) throws IOException {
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
