package io.reactivelock.spring.internal.redis;

import io.reactivelock.shared.internal.reflection.HiddenPart;
import io.reactivelock.spring.internal.LockUse;
import java.lang.reflect.Method;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.stream.Stream;
import org.springframework.beans.factory.SmartInitializingSingleton;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.boot.context.properties.bind.Bindable;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.core.env.Environment;
import org.springframework.util.ReflectionUtils;

/**
 * Removes Boot's Redis health indicator if Redis is on the class path only because of the starter. Otherwise, merely
 * adding the starter would report an application without Redis as down.
 */
public record UnusedRedisHealth(ConfigurableListableBeanFactory beans, Environment environment)
        implements SmartInitializingSingleton {
    /** Boot's connection factory has another name with virtual threads. */
    private static final List<String> FACTORIES =
            List.of("redisConnectionFactory", "redisConnectionFactoryVirtualThreads");

    /** Other keys, such as {@code repositories.enabled=false}, do not mean that the application has a server. */
    private static final List<String> ADDRESSES =
            List.of("url", "host", "port", "sentinel", "cluster", "masterreplica");

    /** Looked up by bean name, because the registry types differ between Boot 3 and Boot 4. */
    private static final List<String> REGISTRIES =
            List.of("healthContributorRegistry", "reactiveHealthContributorRegistry");

    private static final HiddenPart REMOVAL = new HiddenPart(
            "its method to remove an indicator",
            "an application without Redis is reported as down",
            "Set management.health.redis.enabled=false.");

    @Override
    public void afterSingletonsInstantiated() {
        List<String> factories = FACTORIES.stream().filter(beans::containsBean).toList();
        if (factories.isEmpty() || isConfigured() || factories.stream().anyMatch(this::isUsed)) {
            return;
        }
        for (String name : REGISTRIES) {
            if (beans.containsBean(name)) {
                removeFrom(beans.getBean(name));
            }
        }
    }

    private static void removeFrom(Object registry) {
        Method remove = ReflectionUtils.findMethod(registry.getClass(), "unregisterContributor", String.class);
        if (remove == null) {
            REMOVAL.warnOnce(registry);
            return;
        }
        ReflectionUtils.makeAccessible(remove);
        ReflectionUtils.invokeMethod(remove, registry, "redis");
    }

    private boolean isConfigured() {
        return isSet("management.health.redis")
                || ADDRESSES.stream().anyMatch(key -> isSet("spring.data.redis." + key));
    }

    /** Returns whether a property, or any property below it, has a value. */
    private boolean isSet(String name) {
        return environment.containsProperty(name)
                || Binder.get(environment)
                        .bind(name, Bindable.mapOf(String.class, Object.class))
                        .isBound();
    }

    private boolean isUsed(String factory) {
        boolean holdsLocks = beans.containsBean("lockRedisClient") && LockUse.ofLocks(beans);
        return holdsLocks || !isDefinedBySpring(factory) || hasApplicationDependent(factory, new HashSet<>());
    }

    /**
     * Returns whether the application depends on a bean, directly or through Boot's Redis templates. Health indicators
     * are ignored, because the application's endpoints depend on them.
     */
    private boolean hasApplicationDependent(String name, Set<String> seen) {
        return Stream.of(beans.getDependentBeans(name))
                .filter(dependent ->
                        seen.add(dependent) && !dependent.contains("Health") && !dependent.equals("lockRedisClient"))
                .anyMatch(dependent -> !dependent.toLowerCase(Locale.ROOT).contains("redis")
                        || !isDefinedBySpring(dependent)
                        || hasApplicationDependent(dependent, seen));
    }

    /** Falls back to the bean's type, because Spring Data registers its beans without a configuration class. */
    private boolean isDefinedBySpring(String name) {
        String definer = LockUse.definer(beans, name);
        Class<?> type = beans.getType(name, false);
        return (definer.isEmpty() && type != null ? type.getName() : definer).startsWith("org.springframework.");
    }
}
