package io.reactivelock.spring.actuate;

import io.reactivelock.LockClient;
import io.reactivelock.spring.internal.ConditionalOnEnabled;
import io.reactivelock.spring.internal.pools.PoolReport;
import java.util.List;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.boot.actuate.autoconfigure.endpoint.condition.ConditionalOnAvailableEndpoint;
import org.springframework.boot.actuate.endpoint.SanitizingFunction;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingBean;
import org.springframework.boot.autoconfigure.condition.ConditionalOnSingleCandidate;
import org.springframework.boot.context.properties.EnableConfigurationProperties;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Import;
import org.springframework.context.annotation.Lazy;

/** Auto-configuration of the {@code locks} endpoint. */
@AutoConfiguration(afterName = "io.reactivelock.spring.client.ReactiveLockAutoConfiguration")
@ConditionalOnClass(ConditionalOnAvailableEndpoint.class)
@ConditionalOnEnabled("reactive-lock.enabled")
@ConditionalOnAvailableEndpoint(LocksEndpoint.class)
@ConditionalOnSingleCandidate(LockClient.class)
@EnableConfigurationProperties(LocksEndpointProperties.class)
@Import(LockActivity.Registration.class)
final class LocksEndpointAutoConfiguration {
    @Bean
    @ConditionalOnMissingBean
    LocksEndpoint reactiveLockEndpoint(
            LockActivity activity,
            @Lazy LockClient locks,
            ObjectProvider<PoolReport> pools,
            ObjectProvider<SanitizingFunction> sanitizingFunctions,
            LocksEndpointProperties properties) {
        return new LocksEndpoint(
                activity,
                locks,
                pools.getIfAvailable(() -> List::of),
                sanitizingFunctions.orderedStream().toList(),
                properties);
    }
}
