package io.reactivelock.spring.client;

import static org.assertj.core.api.Assertions.assertThat;

import io.reactivelock.jdbc.JdbcLockBackend;
import io.reactivelock.redis.RedisLockBackend;
import io.reactivelock.spi.LockBackend;
import io.reactivelock.testservers.Ports;
import java.util.UUID;
import javax.sql.DataSource;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.test.context.FilteredClassLoader;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.context.annotation.Bean;
import org.springframework.jdbc.datasource.DriverManagerDataSource;

@DisplayName("The guard of a DataSource that Spring Boot configures")
@Tag("full")
class JdbcGuardConditionsTest {
    /** Takes the place of Boot's own configuration, which would give each other test of this module a DataSource. */
    @AutoConfiguration(
            after = FencingGuardAutoConfiguration.class,
            before = {JdbcGuardAutoConfiguration.class, JdbcLockAutoConfiguration.class})
    static class LateDataSource {
        @Bean
        DataSource dataSource() {
            return new DriverManagerDataSource("jdbc:h2:mem:" + UUID.randomUUID());
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    @DisplayName("exists beside an unused guard for R2DBC, with the locks in Redis")
    void existsBesideAnUnusedGuardForR2dbc(boolean hasJdbcLocks) {
        new ApplicationContextRunner()
                .withConfiguration(AutoConfigurations.of(
                        LateDataSource.class,
                        FencingGuardAutoConfiguration.class,
                        JdbcGuardAutoConfiguration.class,
                        JdbcLockAutoConfiguration.class,
                        MySqlLockAutoConfiguration.class,
                        PostgresLockAutoConfiguration.class,
                        RedisLockAutoConfiguration.class))
                .withClassLoader(
                        hasJdbcLocks ? getClass().getClassLoader() : new FilteredClassLoader(JdbcLockBackend.class))
                .withPropertyValues("reactive-lock.redis.url=redis://127.0.0.1:" + Ports.free())
                .run(context -> {
                    assertThat(context).hasSingleBean(PrimaryJdbcGuard.class);
                    assertThat(context).getBean(LockBackend.class).isInstanceOf(RedisLockBackend.class);
                });
    }
}
