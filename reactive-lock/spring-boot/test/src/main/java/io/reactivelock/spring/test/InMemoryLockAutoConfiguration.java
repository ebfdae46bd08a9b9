package io.reactivelock.spring.test;

import io.reactivelock.LockClient;
import io.reactivelock.spi.LockBackend;
import io.reactivelock.spring.client.JdbcLockAutoConfiguration;
import io.reactivelock.spring.client.MySqlLockAutoConfiguration;
import io.reactivelock.spring.client.PostgresLockAutoConfiguration;
import io.reactivelock.spring.client.RedisLockAutoConfiguration;
import io.reactivelock.spring.internal.ConditionalOnEnabled;
import io.reactivelock.testkit.InMemoryLockBackend;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingBean;
import org.springframework.context.annotation.Bean;

/**
 * Auto-configuration of one in-memory backend per context, so that tests with different contexts share no locks. Only
 * {@link AutoConfigureReactiveLock} imports it.
 */
@AutoConfiguration(
        beforeName = "io.reactivelock.spring.client.ChosenStoreAutoConfiguration",
        before = {
            JdbcLockAutoConfiguration.class,
            MySqlLockAutoConfiguration.class,
            PostgresLockAutoConfiguration.class,
            RedisLockAutoConfiguration.class
        })
@ConditionalOnEnabled("reactive-lock.enabled")
class InMemoryLockAutoConfiguration {
    @Bean
    @ConditionalOnMissingBean({LockBackend.class, LockClient.class})
    InMemoryLockBackend reactiveLockBackend() {
        return InMemoryLockBackend.create();
    }
}
