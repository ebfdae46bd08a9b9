package io.reactivelock.spring.client;

import io.reactivelock.fencing.internal.FenceCleanup;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.condition.ConditionalOnBooleanProperty;
import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.boot.context.properties.EnableConfigurationProperties;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Lazy;

/**
 * Auto-configuration of the daily deletion of old fences. It has no condition on the age, because AOT processing would
 * evaluate that at build time, before a production profile sets it.
 */
@AutoConfiguration
@ConditionalOnClass(FenceCleanup.class)
@ConditionalOnBooleanProperty(name = "reactive-lock.enabled", matchIfMissing = true)
@ConditionalOnBooleanProperty(name = "reactive-lock.fencing.enabled", matchIfMissing = true)
@EnableConfigurationProperties(FencingGuardProperties.class)
final class FenceCleanupAutoConfiguration {
    @Bean
    @Lazy(false)
    FenceCleanupScheduler reactiveLockFenceCleanup(
            ConfigurableApplicationContext context, FencingGuardProperties properties) {
        return new FenceCleanupScheduler(context, properties.cleanupAge());
    }
}
