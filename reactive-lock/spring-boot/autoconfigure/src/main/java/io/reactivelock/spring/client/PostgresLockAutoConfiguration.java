package io.reactivelock.spring.client;

import io.r2dbc.spi.ConnectionFactory;
import io.reactivelock.LockClient;
import io.reactivelock.postgresql.PostgresLockBackend;
import io.reactivelock.spi.LockBackend;
import io.reactivelock.spring.internal.ConditionalOnEnabled;
import io.reactivelock.spring.internal.databases.SqlDatabase;
import io.reactivelock.spring.internal.redis.LocksRedisUrl;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingBean;
import org.springframework.boot.autoconfigure.condition.ConditionalOnSingleCandidate;
import org.springframework.boot.context.properties.EnableConfigurationProperties;
import org.springframework.boot.sql.init.dependency.DependsOnDatabaseInitialization;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Conditional;
import org.springframework.context.annotation.Description;
import org.springframework.context.annotation.Import;
import org.springframework.context.annotation.Lazy;

/**
 * Auto-configuration of locks in the application's PostgreSQL, if {@code reactive-lock-postgresql} is on the class
 * path. It takes precedence over the starter's Redis backend, unless the properties choose Redis. It backs
 * off if the application defines a {@link LockBackend} or a {@link LockClient}.
 */
@AutoConfiguration(
        before = RedisLockAutoConfiguration.class,
        afterName = {
            "org.springframework.boot.r2dbc.autoconfigure.R2dbcAutoConfiguration",
            "org.springframework.boot.autoconfigure.r2dbc.R2dbcAutoConfiguration"
        })
@ConditionalOnClass({PostgresLockBackend.class, ConnectionFactory.class})
@ConditionalOnEnabled("reactive-lock.enabled")
@Conditional(LocksRedisUrl.RedisIsNotChosen.class)
@ConditionalOnSingleCandidate(ConnectionFactory.class)
@ConditionalOnMissingBean({LockBackend.class, LockClient.class})
@EnableConfigurationProperties(PostgresLockProperties.class)
@Import(StartUp.DatabaseInitializationOrder.class)
public final class PostgresLockAutoConfiguration {
    PostgresLockAutoConfiguration() {}

    @Bean
    @Lazy(false)
    LockSchema reactiveLockSchema(ConfigurableListableBeanFactory beans) {
        return new LockSchema(beans);
    }

    /** Runs after all database initializers, so that migration tools see the database unchanged. */
    @Bean
    @Description("the database of the ConnectionFactory")
    @DependsOnDatabaseInitialization
    PostgresLockBackend reactiveLockBackend(
            ConnectionFactory pool, PostgresLockProperties properties, LockSchema schema) {
        ConnectionFactory factory = SqlDatabase.POSTGRESQL.requireForLocks(pool);
        PostgresLockBackend backend = properties.configured(PostgresLockBackend.create(factory));
        schema.manage(backend, backend.createSchema(), factory, properties.initializeSchema());
        return backend;
    }
}
