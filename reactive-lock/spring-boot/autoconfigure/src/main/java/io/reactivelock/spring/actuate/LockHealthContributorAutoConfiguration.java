package io.reactivelock.spring.actuate;

import io.reactivelock.LockClient;
import io.reactivelock.spring.internal.ConditionalOnEnabled;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingBean;
import org.springframework.boot.autoconfigure.condition.ConditionalOnSingleCandidate;
import org.springframework.boot.health.autoconfigure.contributor.ConditionalOnEnabledHealthIndicator;
import org.springframework.boot.health.contributor.AbstractReactiveHealthIndicator;
import org.springframework.boot.health.contributor.Health;
import org.springframework.boot.health.contributor.ReactiveHealthContributor;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Import;
import reactor.core.publisher.Mono;

/** Auto-configuration of {@code reactiveLock}, the health indicator of the lock backend. */
@AutoConfiguration(afterName = "io.reactivelock.spring.client.ReactiveLockAutoConfiguration")
@ConditionalOnClass({ReactiveHealthContributor.class, ConditionalOnEnabledHealthIndicator.class})
@ConditionalOnEnabled("reactive-lock.enabled")
@ConditionalOnSingleCandidate(LockClient.class)
@ConditionalOnEnabledHealthIndicator("reactive-lock")
@Import(LockActivity.Registration.class)
final class LockHealthContributorAutoConfiguration {
    @Bean
    @ConditionalOnMissingBean(name = {"reactiveLockHealthIndicator", "reactiveLockHealthContributor"})
    ReactiveHealthContributor reactiveLockHealthContributor(
            LockActivity activity, ConfigurableListableBeanFactory beans) {
        LockHealth lockHealth = new LockHealth(activity, beans);
        return new AbstractReactiveHealthIndicator("Lock backend health check failed") {
            @Override
            protected Mono<Health> doHealthCheck(Health.Builder builder) {
                return lockHealth.check((failure, details) -> (failure == null ? builder.up() : builder.down(failure))
                        .withDetails(details)
                        .build());
            }
        };
    }
}
