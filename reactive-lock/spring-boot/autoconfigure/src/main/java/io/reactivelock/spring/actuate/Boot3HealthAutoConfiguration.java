package io.reactivelock.spring.actuate;

import io.reactivelock.LockClient;
import io.reactivelock.spring.internal.ConditionalOnEnabled;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Proxy;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import org.springframework.beans.factory.FactoryBean;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.boot.autoconfigure.condition.ConditionalOnExpression;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingBean;
import org.springframework.boot.autoconfigure.condition.ConditionalOnSingleCandidate;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Import;
import org.springframework.util.ClassUtils;
import org.springframework.util.ReflectionUtils;

/** Auto-configuration of the health indicator on Boot 3, whose types this module cannot compile against. */
@AutoConfiguration(afterName = "io.reactivelock.spring.client.ReactiveLockAutoConfiguration")
@ConditionalOnClass(name = Boot3HealthAutoConfiguration.INDICATOR)
@ConditionalOnEnabled("reactive-lock.enabled")
@ConditionalOnSingleCandidate(LockClient.class)
@ConditionalOnExpression("${management.health.reactive-lock.enabled:${management.health.defaults.enabled:true}}")
@Import(LockActivity.Registration.class)
final class Boot3HealthAutoConfiguration {
    static final String INDICATOR = "org.springframework.boot.actuate.health.ReactiveHealthIndicator";
    private static final String HEALTH = "org.springframework.boot.actuate.health.Health";

    @Bean
    @ConditionalOnMissingBean(name = {"reactiveLockHealthIndicator", "reactiveLockHealthContributor"})
    static FactoryBean<?> reactiveLockHealthContributor(ConfigurableListableBeanFactory beans) {
        return new Indicator(beans);
    }

    /** Looks up its dependencies lazily, because Spring creates a factory bean as soon as it needs its type. */
    private record Indicator(ConfigurableListableBeanFactory beans) implements FactoryBean<Object> {
        @Override
        public Class<?> getObjectType() {
            return ClassUtils.resolveClassName(INDICATOR, beans.getBeanClassLoader());
        }

        @Override
        public Object getObject() {
            LockHealth health = new LockHealth(beans.getBean(LockActivity.class), beans);
            return Proxy.newProxyInstance(
                    beans.getBeanClassLoader(), new Class<?>[] {getObjectType()}, (proxy, method, arguments) -> {
                        if (method.isDefault()) {
                            return InvocationHandler.invokeDefault(proxy, method, arguments);
                        }
                        return method.getName().equals("health")
                                ? health.check(this::report)
                                : method.invoke(this, arguments);
                    });
        }

        private Object report(@Nullable Throwable failure, Map<String, Object> details) {
            Class<?> health = ClassUtils.resolveClassName(HEALTH, beans.getBeanClassLoader());
            Object builder =
                    Objects.requireNonNull(ReflectionUtils.invokeMethod(ClassUtils.getMethod(health, "up"), null));
            Class<?> type = builder.getClass();
            if (failure != null) {
                ReflectionUtils.invokeMethod(ClassUtils.getMethod(type, "down", Throwable.class), builder, failure);
            }
            ReflectionUtils.invokeMethod(ClassUtils.getMethod(type, "withDetails", Map.class), builder, details);
            return Objects.requireNonNull(ReflectionUtils.invokeMethod(ClassUtils.getMethod(type, "build"), builder));
        }
    }
}
