package io.reactivelock.spring.idempotency;

import io.reactivelock.spring.internal.ConditionalOnEnabled;
import org.jspecify.annotations.Nullable;
import org.springframework.aot.hint.MemberCategory;
import org.springframework.aot.hint.RuntimeHints;
import org.springframework.aot.hint.RuntimeHintsRegistrar;
import org.springframework.aot.hint.TypeReference;
import org.springframework.beans.factory.SmartInitializingSingleton;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.boot.autoconfigure.condition.ConditionalOnWebApplication;
import org.springframework.boot.context.properties.EnableConfigurationProperties;
import org.springframework.context.ApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.context.annotation.ImportRuntimeHints;
import org.springframework.r2dbc.connection.R2dbcTransactionManager;
import org.springframework.web.reactive.DispatcherHandler;

/**
 * Auto-configuration of {@link Idempotent} and {@code reactive-lock.idempotency.paths}. It is not conditional on a
 * database, so that a missing one fails startup instead of leaving the requests unprotected.
 */
@AutoConfiguration
@ConditionalOnWebApplication
@ConditionalOnEnabled("reactive-lock.enabled")
@EnableConfigurationProperties(IdempotencyProperties.class)
public final class IdempotencyAutoConfiguration {
    /** Called by Spring. */
    IdempotencyAutoConfiguration() {}

    @Configuration(proxyBeanMethods = false)
    @ConditionalOnWebApplication(type = ConditionalOnWebApplication.Type.REACTIVE)
    @ConditionalOnClass(DispatcherHandler.class)
    @ImportRuntimeHints(Hints.class)
    static class WebFlux {
        /** The bean name is prefixed, so that it does not clash with an application's own idempotency filter. */
        @Bean
        IdempotencyFilter reactiveLockIdempotencyFilter(ApplicationContext beans, IdempotencyProperties properties) {
            return new IdempotencyFilter(beans, properties);
        }
    }

    @Configuration(proxyBeanMethods = false)
    @ConditionalOnWebApplication(type = ConditionalOnWebApplication.Type.REACTIVE)
    @ConditionalOnClass({DispatcherHandler.class, R2dbcTransactionManager.class})
    @ConditionalOnEnabled("reactive-lock.idempotency.enabled")
    static class Transactions {
        @Bean
        static JoiningManagerPostProcessors.ForAnnotations reactiveLockJoiningAnnotations(ApplicationContext beans) {
            return new JoiningManagerPostProcessors.ForAnnotations(beans);
        }

        @Bean
        static JoiningManagerPostProcessors.ForOperators reactiveLockJoiningOperators() {
            return new JoiningManagerPostProcessors.ForOperators();
        }
    }

    /** Native image hints for the classes that the filter looks for, and for {@link RequestConnection}'s proxy. */
    static final class Hints implements RuntimeHintsRegistrar {
        private static final String CONNECTION = "io.r2dbc.spi.Connection";

        @Override
        public void registerHints(RuntimeHints hints, @Nullable ClassLoader loader) {
            IdempotencyFilter.REQUIRED_CLASSES
                    .keySet()
                    .forEach(type -> hints.reflection().registerTypeIfPresent(loader, type));
            hints.reflection().registerTypeIfPresent(loader, IdempotentRequestProcessor.POOL);
            hints.reflection().registerTypeIfPresent(loader, PrincipalCaller.AUTHENTICATION);
            hints.reflection().registerTypeIfPresent(loader, CONNECTION, MemberCategory.INVOKE_PUBLIC_METHODS);
            hints.proxies().registerJdkProxy(TypeReference.of(CONNECTION), TypeReference.of("io.r2dbc.spi.Wrapped"));
        }
    }

    @Configuration(proxyBeanMethods = false)
    @ConditionalOnWebApplication(type = ConditionalOnWebApplication.Type.SERVLET)
    static class Servlet {
        @Bean
        SmartInitializingSingleton reactiveLockIdempotencyCheck(
                ApplicationContext beans, IdempotencyProperties properties) {
            return () -> {
                if (properties.enabled()
                        && !(properties.paths().isEmpty()
                                && IdempotentBeans.annotated(beans).isEmpty())) {
                    throw new IllegalStateException("@Idempotent and reactive-lock.idempotency.paths need WebFlux, but"
                            + " this is a servlet application; set spring.main.web-application-type=reactive");
                }
            };
        }
    }
}
