package io.reactivelock.spring.client;

import static org.assertj.core.api.Assertions.assertThat;

import com.zaxxer.hikari.HikariDataSource;
import io.reactivelock.LockClient;
import io.reactivelock.jdbc.JdbcLockBackend;
import io.reactivelock.redis.RedisLockBackend;
import io.reactivelock.spi.LockBackend;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.data.redis.autoconfigure.DataRedisAutoConfiguration;
import org.springframework.boot.test.context.FilteredClassLoader;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;

/** No test here connects to a server. */
@DisplayName("An application with a DataSource and Redis")
@ExtendWith(OutputCaptureExtension.class)
class ChosenRedisTest {
    private final ApplicationContextRunner withoutRedis = new ApplicationContextRunner()
            .withBean(HikariDataSource.class, ChosenRedisTest::pool)
            .withConfiguration(AutoConfigurations.of(
                    ChosenStoreAutoConfiguration.class,
                    JdbcLockAutoConfiguration.class,
                    RedisLockAutoConfiguration.class,
                    ReactiveLockAutoConfiguration.class));
    private final ApplicationContextRunner runner =
            withoutRedis.withConfiguration(AutoConfigurations.of(DataRedisAutoConfiguration.class));

    private static HikariDataSource pool() {
        HikariDataSource pool = new HikariDataSource();
        pool.setJdbcUrl("jdbc:postgresql://127.0.0.1:1/none");
        return pool;
    }

    @Test
    void keepsItsLocksInTheDatabaseUnlessThePropertyNamesRedis(CapturedOutput output) {
        runner.run(context -> {
            assertThat(context).getBean(LockClient.class).isNotNull(); // on JDBC, it is lazy
            assertThat(context).getBean(LockBackend.class).isInstanceOf(JdbcLockBackend.class);
        });
        runner.withPropertyValues("reactive-lock.store=redis")
                .run(context -> assertThat(context).getBean(LockBackend.class).isInstanceOf(RedisLockBackend.class));
        runner.withPropertyValues("reactive-lock.store=REDIS", "reactive-lock.redis.url=redis://127.0.0.1:1")
                .run(context -> assertThat(context).getBean(LockBackend.class).isInstanceOf(RedisLockBackend.class));

        assertThat(output.getAll().lines().filter(line -> line.contains("The lock store is")))
                .satisfiesExactly(
                        line -> assertThat(line).contains("the database of the DataSource"),
                        line -> assertThat(line).contains("the application's Redis"),
                        line -> assertThat(line).contains("the Redis of reactive-lock.redis.url"));
    }

    @Test
    void neverTakesTheDatabaseInThePlaceOfTheChosenRedis() {
        runner.withPropertyValues("reactive-lock.store=redis")
                .withClassLoader(new FilteredClassLoader(RedisLockBackend.class))
                .run(context -> assertThat(context)
                        .getFailure()
                        .hasMessageContaining("reactive-lock.store is redis, but that store is not on the class path"));
        withoutRedis
                .withPropertyValues("reactive-lock.store=redis")
                .run(context -> assertThat(context)
                        .getFailure()
                        .hasMessageContaining("the application has no Redis connection factory"));
    }
}
