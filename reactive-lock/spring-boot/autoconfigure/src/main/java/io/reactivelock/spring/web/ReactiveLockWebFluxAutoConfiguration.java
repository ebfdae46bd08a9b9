package io.reactivelock.spring.web;

import io.reactivelock.spring.internal.ConditionalOnEnabled;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.condition.ConditionalOnBean;
import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.boot.autoconfigure.condition.ConditionalOnWebApplication;
import org.springframework.boot.context.properties.EnableConfigurationProperties;
import org.springframework.context.annotation.Bean;
import org.springframework.http.codec.ServerCodecConfigurer;
import org.springframework.web.reactive.DispatcherHandler;

/** Auto-configuration that answers unhandled lock and guard exceptions with RFC 9457 problem details. */
@AutoConfiguration(
        afterName = {
            "org.springframework.boot.webflux.autoconfigure.WebFluxAutoConfiguration",
            "org.springframework.boot.autoconfigure.web.reactive.WebFluxAutoConfiguration"
        })
@ConditionalOnWebApplication(type = ConditionalOnWebApplication.Type.REACTIVE)
@ConditionalOnClass(DispatcherHandler.class)
@ConditionalOnEnabled({"reactive-lock.enabled", "reactive-lock.web.problem-details"})
@EnableConfigurationProperties(LockWebProperties.class)
public final class ReactiveLockWebFluxAutoConfiguration {
    /** Called by Spring. */
    ReactiveLockWebFluxAutoConfiguration() {}

    @Bean
    @ConditionalOnBean(ServerCodecConfigurer.class)
    ProblemWriter reactiveLockProblemWriter(LockWebProperties properties, ServerCodecConfigurer codecs) {
        return new ProblemWriter(properties, codecs);
    }
}
