package io.reactivelock.spring.client;

import io.r2dbc.spi.ConnectionFactory;
import io.reactivelock.fencing.FencingGuard;
import io.reactivelock.fencing.FencingGuardObserver;
import io.reactivelock.fencing.r2dbc.R2dbcFencingGuard;
import io.reactivelock.spring.internal.ConditionalOnEnabled;
import io.reactivelock.spring.internal.databases.GuardSchema;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingBean;
import org.springframework.boot.autoconfigure.condition.ConditionalOnSingleCandidate;
import org.springframework.boot.context.properties.EnableConfigurationProperties;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Import;
import org.springframework.context.annotation.Lazy;
import reactor.core.publisher.Mono;

/**
 * Auto-configuration of a fencing guard, and its schema, on the application's PostgreSQL, or with
 * {@code fencing-guard-mysql} on its MySQL or MariaDB. The guard is lazy, so an application on another database starts
 * unless a bean requests the guard. It is created after all database initializers, including its own.
 */
@AutoConfiguration(
        afterName = {
            "org.springframework.boot.r2dbc.autoconfigure.R2dbcAutoConfiguration",
            "org.springframework.boot.autoconfigure.r2dbc.R2dbcAutoConfiguration"
        })
@ConditionalOnClass({R2dbcFencingGuard.class, ConnectionFactory.class})
@ConditionalOnEnabled("reactive-lock.enabled")
@ConditionalOnSingleCandidate(ConnectionFactory.class)
@EnableConfigurationProperties(FencingGuardProperties.class)
@Import(StartUp.DatabaseInitializationOrder.class)
public final class FencingGuardAutoConfiguration {
    FencingGuardAutoConfiguration() {}

    @Bean(GuardSchema.R2DBC)
    PrimaryR2dbcGuard r2dbcGuardSchema(
            ConfigurableListableBeanFactory beans, ConnectionFactory pool, FencingGuardProperties properties) {
        return new PrimaryR2dbcGuard(beans, pool, properties);
    }

    /** Supplies the guard to {@code @Locked} methods, which look this bean up by name. */
    @Bean(name = GuardSchema.PRIMARY_GUARD, autowireCandidate = false)
    @ConditionalOnMissingBean(FencingGuard.class)
    Mono<FencingGuard> primaryR2dbcGuard(PrimaryR2dbcGuard primary) {
        return primary.forMethods();
    }

    @Bean
    @Lazy
    @ConditionalOnMissingBean
    R2dbcFencingGuard reactiveLockFencingGuard(
            PrimaryR2dbcGuard primary,
            FencingGuardProperties properties,
            ObjectProvider<FencingGuardObserver> observers) {
        return primary.create(properties
                .options()
                .observer(FencingGuardObserver.all(observers.orderedStream().toArray(FencingGuardObserver[]::new))));
    }
}
