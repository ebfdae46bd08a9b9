package io.reactivelock.spring.client;

import static io.reactivelock.Waiting.PATIENCE;
import static io.reactivelock.spring.client.StartFailures.find;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;

import io.reactivelock.fencing.FencingGuard;
import io.reactivelock.fencing.mysql.MySqlFencingGuard;
import io.reactivelock.mysql.MySqlLockBackend;
import io.reactivelock.postgresql.PostgresLockBackend;
import io.reactivelock.redis.RedisLockBackend;
import io.reactivelock.spi.LockBackend;
import io.reactivelock.spring.internal.StartupException;
import io.reactivelock.testkit.InMemoryLockBackend;
import io.reactivelock.testservers.Ports;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.context.properties.source.InvalidConfigurationPropertyValueException;
import org.springframework.boot.data.redis.autoconfigure.DataRedisAutoConfiguration;
import org.springframework.boot.r2dbc.autoconfigure.R2dbcAutoConfiguration;
import org.springframework.boot.test.context.FilteredClassLoader;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;

/** No server listens at these addresses, so a context that queries its database fails. */
@DisplayName("The choice of MySQL or MariaDB")
@Tag("full")
class MySqlConditionsTest {
    private final String address = "://shop@127.0.0.1:" + Ports.free() + "/shop";
    private final ApplicationContextRunner runner = new ApplicationContextRunner()
            .withConfiguration(AutoConfigurations.of(
                    R2dbcAutoConfiguration.class,
                    DataRedisAutoConfiguration.class,
                    MySqlLockAutoConfiguration.class,
                    PostgresLockAutoConfiguration.class,
                    RedisLockAutoConfiguration.class,
                    FencingGuardAutoConfiguration.class,
                    ReactiveLockAutoConfiguration.class))
            .withPropertyValues("spring.r2dbc.url=r2dbc:mariadb" + address);

    private static void assertBackend(ApplicationContextRunner runner, Class<? extends LockBackend> backend) {
        runner.run(context -> assertThat(context).getBean(LockBackend.class).isInstanceOf(backend));
    }

    @Test
    @DisplayName("follows the URL if both SQL backends are present")
    void choosesTheBackendByUrl() {
        assertBackend(runner, MySqlLockBackend.class);
        assertBackend(runner.withPropertyValues("spring.r2dbc.url=r2dbc:pool:mysql" + address), MySqlLockBackend.class);
        assertBackend(
                runner.withPropertyValues("spring.r2dbc.url=r2dbc:postgresql" + address), PostgresLockBackend.class);
    }

    @Test
    @DisplayName("yields to a Redis that is named for the locks, and to the application's own backend")
    void yieldsToARedisUrlAndToACustomBackend() {
        assertBackend(runner.withPropertyValues("reactive-lock.redis.url=redis://localhost:1"), RedisLockBackend.class);
        assertBackend(runner.withBean(LockBackend.class, InMemoryLockBackend::create), InMemoryLockBackend.class);
    }

    @Test
    @DisplayName("needs the artifacts: without them, the locks stay in Redis and the database is left alone")
    void keepsLocksInRedisWithoutTheMySqlArtifacts() {
        runner.withClassLoader(new FilteredClassLoader(
                        MySqlLockBackend.class, MySqlFencingGuard.class, PostgresLockBackend.class))
                .run(context -> {
                    assertThat(context).getBean(LockBackend.class).isInstanceOf(RedisLockBackend.class);
                    assertThat(context.getBean(PrimaryR2dbcGuard.class)
                                    .whenSetUp()
                                    .blockOptional(PATIENCE))
                            .isEmpty();
                    assertThat(action(catchThrowable(() -> context.getBean(FencingGuard.class))))
                            .contains("Add the dependency io.reactivelock:fencing-guard-mysql.");
                });
    }

    @Test
    @DisplayName("names the artifact that does not fit the database")
    void namesTheArtifactThatDoesNotFitTheDatabase() {
        runner.withClassLoader(new FilteredClassLoader(MySqlLockBackend.class))
                .run(context -> assertThat(action(context.getStartupFailure()))
                        .contains("reactive-lock-mysql for MySQL and MariaDB", "remove reactive-lock-postgresql"));
        runner.withClassLoader(new FilteredClassLoader(PostgresLockBackend.class))
                .withPropertyValues("spring.r2dbc.url=r2dbc:postgresql" + address)
                .run(context -> assertThat(action(context.getStartupFailure())).contains("remove reactive-lock-mysql"));
    }

    @Test
    @DisplayName("names the property that breaks a rule")
    void namesAnInvalidProperty() {
        for (String property : new String[] {"reactive-lock.mysql.claim-time", "reactive-lock.mysql.reply-timeout"}) {
            runner.withPropertyValues(property + "=0s")
                    .run(context -> assertThat(
                                    find(context.getStartupFailure(), InvalidConfigurationPropertyValueException.class)
                                            .getName())
                            .isEqualTo(property));
        }
    }

    private static String action(Throwable failure) {
        return find(failure, StartupException.class).analysis().getAction();
    }
}
