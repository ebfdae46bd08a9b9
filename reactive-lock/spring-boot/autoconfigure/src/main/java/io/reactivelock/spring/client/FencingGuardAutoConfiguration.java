package io.reactivelock.spring.client;

import io.r2dbc.spi.ConnectionFactory;
import io.reactivelock.fencing.FencingGuard;
import io.reactivelock.fencing.FencingGuardObserver;
import io.reactivelock.fencing.FencingGuardOptions;
import io.reactivelock.fencing.r2dbc.R2dbcFencingGuard;
import io.reactivelock.spring.internal.FencingPolicy;
import io.reactivelock.spring.internal.databases.Guards;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.condition.ConditionalOnBean;
import org.springframework.boot.autoconfigure.condition.ConditionalOnBooleanProperty;
import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingBean;
import org.springframework.boot.autoconfigure.condition.ConditionalOnSingleCandidate;
import org.springframework.boot.context.properties.EnableConfigurationProperties;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Import;
import org.springframework.context.annotation.ImportRuntimeHints;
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
@ConditionalOnBooleanProperty(name = "reactive-lock.enabled", matchIfMissing = true)
@ConditionalOnBooleanProperty(name = "reactive-lock.fencing.enabled", matchIfMissing = true)
@ConditionalOnSingleCandidate(ConnectionFactory.class)
@EnableConfigurationProperties({FencingGuardProperties.class, ReactiveLockProperties.class})
@Import(StartUp.DatabaseInitializationOrder.class)
@ImportRuntimeHints(ReactiveLockAutoConfiguration.ScriptHints.class)
public final class FencingGuardAutoConfiguration {
    FencingGuardAutoConfiguration() {}

    /** Backs off if the application defines a guard, because such a guard always counts as used. */
    @Bean
    @ConditionalOnMissingBean(FencingGuard.class)
    GuardIfUsed guardIfUsed(
            ConfigurableListableBeanFactory beans, ConnectionFactory pool, FencingGuardProperties properties) {
        return new GuardIfUsed(beans, new Guards(pool, beans.getBeanClassLoader()), properties);
    }

    /** Supplies the guard to {@code @Locked} methods, which look this bean up by name. */
    @Bean(autowireCandidate = false)
    @ConditionalOnBean(GuardIfUsed.class)
    Mono<FencingGuard> fencingGuardIfUsed(GuardIfUsed used) {
        return used.guard();
    }

    @Bean
    @Lazy
    @ConditionalOnMissingBean
    R2dbcFencingGuard fencingGuard(
            ConfigurableListableBeanFactory beans,
            ConnectionFactory pool,
            FencingGuardProperties properties,
            ObjectProvider<FencingGuardObserver> observers) {
        FencingGuardOptions options = properties
                .options()
                .observer(FencingGuardObserver.all(observers.orderedStream().toArray(FencingGuardObserver[]::new)));
        return new Guards(pool, beans.getBeanClassLoader()).create(options);
    }

    @Bean
    FencingGuardSchemaInitializer fencingGuardSchemaInitializer(
            ConfigurableListableBeanFactory beans,
            ConnectionFactory pool,
            FencingGuardProperties properties,
            ReactiveLockProperties all) {
        return new FencingGuardSchemaInitializer(
                new Guards(pool, beans.getBeanClassLoader()),
                properties,
                all.initializeSchema(),
                FencingPolicy.toleratesMissingGuard(beans));
    }
}
