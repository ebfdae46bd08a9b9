package io.reactivelock.spring.client;

import io.reactivelock.LockRequest;
import io.reactivelock.fencing.FencingGuard;
import io.reactivelock.fencing.internal.cleanup.CleanupRules;
import io.reactivelock.fencing.jdbc.JdbcFencingGuard;
import io.reactivelock.fencing.r2dbc.R2dbcFencingGuard;
import io.reactivelock.spring.LockProfiles;
import io.reactivelock.spring.internal.LockUse;
import io.reactivelock.spring.internal.OptionalClasses;
import java.time.Duration;
import java.util.Optional;
import org.springframework.beans.factory.SmartInitializingSingleton;
import org.springframework.beans.factory.config.BeanPostProcessor;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;

/** Fails startup if a lease time reaches the configured cleanup age, or an SQL guard bean would ignore that age. */
record CleanupAgeCheck(ConfigurableListableBeanFactory beans) implements BeanPostProcessor, SmartInitializingSingleton {
    private static final boolean HAS_JDBC = OptionalClasses.has("io.reactivelock.fencing.jdbc.JdbcFencingGuard");
    private static final boolean HAS_R2DBC = OptionalClasses.has("io.reactivelock.fencing.r2dbc.R2dbcFencingGuard");

    @Override
    public Object postProcessAfterInitialization(Object bean, String name) {
        if ((HAS_JDBC && bean instanceof JdbcFencingGuard) || (HAS_R2DBC && bean instanceof R2dbcFencingGuard)) {
            age().ifPresent(age -> CleanupRules.requireUsedBy(age, name, ((FencingGuard) bean).options()));
        }
        return bean;
    }

    @Override
    public void afterSingletonsInstantiated() {
        beans.getBeanProvider(LockProfiles.class).ifUnique(profiles -> {
            check("reactive-lock.defaults", profiles.request("any"));
            profiles.names().forEach(name -> check("reactive-lock.profiles." + name, profiles.request(name, "any")));
        });
        LockUse.methods(beans)
                .flatMap(methods -> methods.fencedRequests().stream())
                .forEach(method -> check(method.getKey(), method.getValue()));
    }

    private void check(String source, LockRequest request) {
        age().ifPresent(age -> CleanupRules.requireAboveLeaseTime(age, source, request.leaseTime()));
    }

    private Optional<Duration> age() {
        return Optional.ofNullable(beans.getBean(FencingGuardProperties.class).cleanupAge());
    }
}
