package io.reactivelock.spring.actuate;

import io.micrometer.core.instrument.MeterRegistry;
import io.reactivelock.micrometer.FencingGuardMetrics;
import io.reactivelock.micrometer.LockMetrics;
import io.reactivelock.spring.internal.ConditionalOnEnabled;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.condition.ConditionalOnBean;
import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingBean;
import org.springframework.context.annotation.Bean;

/** Auto-configuration of the lock and guard meters, if there is a {@link MeterRegistry}. */
@AutoConfiguration(
        afterName = {
            "org.springframework.boot.micrometer.metrics.autoconfigure.CompositeMeterRegistryAutoConfiguration",
                    "org.springframework.boot.actuate.autoconfigure.metrics.CompositeMeterRegistryAutoConfiguration",
            "org.springframework.boot.micrometer.metrics.autoconfigure.export.simple.SimpleMetricsExportAutoConfiguration",
                    "org.springframework.boot.actuate.autoconfigure.metrics.export.simple.SimpleMetricsExportAutoConfiguration"
        })
@ConditionalOnClass({LockMetrics.class, MeterRegistry.class})
@ConditionalOnEnabled("reactive-lock.enabled")
@ConditionalOnBean(MeterRegistry.class)
final class LockMetricsAutoConfiguration {
    @Bean
    @ConditionalOnMissingBean
    LockMetrics reactiveLockMetrics(MeterRegistry registry) {
        return LockMetrics.create(registry);
    }

    @Bean
    @ConditionalOnMissingBean
    FencingGuardMetrics reactiveLockFencingGuardMetrics(MeterRegistry registry) {
        return FencingGuardMetrics.create(registry);
    }
}
