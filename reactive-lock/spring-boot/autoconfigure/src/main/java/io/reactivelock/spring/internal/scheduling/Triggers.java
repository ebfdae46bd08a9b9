package io.reactivelock.spring.internal.scheduling;

import java.lang.reflect.Method;
import java.util.Objects;
import java.util.Set;
import org.springframework.beans.factory.config.ConfigurableBeanFactory;
import org.springframework.beans.factory.config.EmbeddedValueResolver;
import org.springframework.core.annotation.AnnotatedElementUtils;
import org.springframework.scheduling.annotation.Scheduled;
import org.springframework.scheduling.annotation.Schedules;

/** Reads the {@link Scheduled} annotations of a method as Spring's scheduler does. */
public final class Triggers {
    private Triggers() {}

    public static Set<Scheduled> of(Method method) {
        return AnnotatedElementUtils.getMergedRepeatableAnnotations(method, Scheduled.class, Schedules.class);
    }

    public static boolean isDisabled(Scheduled trigger, ConfigurableBeanFactory beans) {
        return cron(trigger, beans).equals(Scheduled.CRON_DISABLED);
    }

    static boolean hasEnabledCron(Method method, ConfigurableBeanFactory beans) {
        return of(method).stream().anyMatch(trigger -> !cron(trigger, beans).isBlank() && !isDisabled(trigger, beans));
    }

    private static String cron(Scheduled trigger, ConfigurableBeanFactory beans) {
        return Objects.requireNonNullElse(new EmbeddedValueResolver(beans).resolveStringValue(trigger.cron()), "");
    }
}
