package io.reactivelock.spring.client;

import io.reactivelock.spring.internal.ConditionalOnEnabled;
import org.springframework.beans.factory.config.BeanDefinition;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.condition.ConditionalOnProperty;
import org.springframework.boot.context.properties.EnableConfigurationProperties;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Role;

/** Auto-configuration that validates a configured cleanup age. */
@AutoConfiguration
@ConditionalOnEnabled("reactive-lock.enabled")
@ConditionalOnProperty("reactive-lock.fencing.cleanup-age")
@EnableConfigurationProperties(FencingGuardProperties.class)
final class CleanupAgeAutoConfiguration {
    CleanupAgeAutoConfiguration() {}

    @Bean
    @Role(BeanDefinition.ROLE_INFRASTRUCTURE)
    static CleanupAgeCheck reactiveLockFenceCleanupAgeCheck(ConfigurableListableBeanFactory beans) {
        return new CleanupAgeCheck(beans);
    }
}
