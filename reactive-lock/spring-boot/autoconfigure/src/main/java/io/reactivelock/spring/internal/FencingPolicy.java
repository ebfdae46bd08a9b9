package io.reactivelock.spring.internal;

import java.util.List;
import org.springframework.beans.factory.BeanFactory;
import org.springframework.boot.context.properties.bind.Bindable;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.core.env.Environment;

/**
 * The settings that exempt an application or a pool from fencing. Post-processors need them
 * before any property bean exists, and also without an SQL guard on the class path.
 */
public final class FencingPolicy {

    private FencingPolicy() {}

    /** Returns whether {@code reactive-lock.fencing.exclude} lists a pool bean, or the target of that scoped proxy. */
    public static boolean excludes(BeanFactory beans, String pool) {
        return StrippingBindHandler.binder(environment(beans))
                .bind("reactive-lock.fencing.exclude", Bindable.listOf(String.class))
                .orElse(List.of())
                .stream()
                .anyMatch(name -> unscoped(name).equals(unscoped(pool)));
    }

    private static String unscoped(String name) {
        return name.replaceFirst("^scopedTarget\\.", "");
    }

    /** Tests and local development keep the locks in memory, and often use a database without a guard, such as H2. */
    public static boolean toleratesMissingGuard(BeanFactory beans) {
        return beans.containsBean("io.reactivelock.spring.test.InMemoryLockAutoConfiguration")
                || LockStore.MEMORY.isSelectedIn(environment(beans));
    }

    private static Environment environment(BeanFactory beans) {
        return beans.getBean(ConfigurableApplicationContext.ENVIRONMENT_BEAN_NAME, Environment.class);
    }
}
