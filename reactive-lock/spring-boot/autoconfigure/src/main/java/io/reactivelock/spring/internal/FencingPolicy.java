package io.reactivelock.spring.internal;

import org.springframework.beans.factory.BeanFactory;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.core.env.Environment;

/**
 * The settings that decide whether missing fencing fails startup or only causes a warning. Post-processors need them
 * before any property bean exists, and also without a guard on the class path.
 */
public final class FencingPolicy {
    public static final String REQUIRED = "reactive-lock.fencing.required";

    private FencingPolicy() {}

    public static boolean isRequired(BeanFactory beans) {
        return StrippingBindHandler.binder(environment(beans))
                .bind(REQUIRED, Boolean.class)
                .orElse(false);
    }

    /** Tests and local development keep the locks in memory, and often use a database without a guard, such as H2. */
    public static boolean toleratesMissingGuard(BeanFactory beans) {
        return beans.containsBean("io.reactivelock.spring.test.InMemoryLockAutoConfiguration")
                || LockStore.MEMORY.isSelectedIn(environment(beans));
    }

    /** Describes a method that violates {@link #REQUIRED}. */
    public static String violation(String subject, String reason) {
        return REQUIRED + " is true, but " + subject + " is not fenced: " + reason + ".";
    }

    private static Environment environment(BeanFactory beans) {
        return beans.getBean(ConfigurableApplicationContext.ENVIRONMENT_BEAN_NAME, Environment.class);
    }
}
