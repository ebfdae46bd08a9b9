package io.reactivelock.spring.actuate;

import io.micrometer.core.instrument.config.MeterFilter;
import io.micrometer.core.instrument.observation.MeterObservationHandler;
import io.micrometer.observation.ObservationHandler;
import io.micrometer.observation.ObservationRegistry;
import io.reactivelock.micrometer.LockMetrics;
import io.reactivelock.micrometer.LockObservationConvention;
import io.reactivelock.micrometer.LockObservationDocumentation;
import io.reactivelock.micrometer.LockObservations;
import io.reactivelock.spring.LockClientCustomizer;
import io.reactivelock.spring.internal.ConditionalOnEnabled;
import java.util.Arrays;
import java.util.List;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.condition.ConditionalOnBean;
import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingBean;
import org.springframework.context.annotation.Bean;

/** Auto-configuration that observes the lock client, if there is an {@link ObservationRegistry}. */
@AutoConfiguration(
        after = LockMetricsAutoConfiguration.class,
        afterName = {
            "org.springframework.boot.micrometer.observation.autoconfigure.ObservationAutoConfiguration",
            "org.springframework.boot.actuate.autoconfigure.observation.ObservationAutoConfiguration"
        })
@ConditionalOnClass({LockObservations.class, ObservationRegistry.class, MeterFilter.class})
@ConditionalOnEnabled("reactive-lock.enabled")
@ConditionalOnBean(ObservationRegistry.class)
final class LockObservationAutoConfiguration {
    @Bean
    @ConditionalOnMissingBean(name = "reactiveLockObservations")
    LockClientCustomizer reactiveLockObservations(
            ObservationRegistry registry,
            ObjectProvider<LockObservationConvention> convention,
            ObjectProvider<ObservationHandler<?>> handlers,
            ObjectProvider<LockMetrics> metrics) {
        return client -> metrics.stream().findAny().isPresent() && onlyCreateMeters(handlers)
                ? client
                : LockObservations.observe(
                        client, registry, convention.getIfAvailable(() -> LockObservationConvention.DEFAULT));
    }

    /** Returns whether all handlers only create meters. The filter denies these meters, so observing is pointless. */
    private static boolean onlyCreateMeters(ObjectProvider<ObservationHandler<?>> handlers) {
        List<ObservationHandler<?>> all = handlers.stream().toList();
        return !all.isEmpty() && all.stream().allMatch(MeterObservationHandler.class::isInstance);
    }

    /** Denies the timers that Boot creates for observations, because they duplicate {@link LockMetrics}. */
    @Bean
    @ConditionalOnBean(LockMetrics.class)
    @ConditionalOnMissingBean(name = "reactiveLockObservationMeterFilter")
    static MeterFilter reactiveLockObservationMeterFilter() {
        return MeterFilter.deny(meter -> Arrays.stream(LockObservationDocumentation.values())
                .anyMatch(observed -> meter.getName().startsWith(observed.getName())));
    }
}
