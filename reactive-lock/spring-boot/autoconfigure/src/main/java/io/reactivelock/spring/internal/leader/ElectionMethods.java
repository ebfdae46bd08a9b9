package io.reactivelock.spring.internal.leader;

import io.reactivelock.spring.LeaderOnly;
import java.lang.reflect.Method;
import java.util.LinkedHashSet;
import java.util.Set;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.beans.factory.config.EmbeddedValueResolver;
import org.springframework.context.event.EventListener;
import org.springframework.core.annotation.AnnotatedElementUtils;
import org.springframework.scheduling.annotation.Scheduled;
import org.springframework.scheduling.annotation.ScheduledAnnotationBeanPostProcessor;
import org.springframework.scheduling.annotation.Schedules;
import org.springframework.util.ClassUtils;
import reactor.util.Logger;
import reactor.util.Loggers;

/** Tracks how the {@code @LeaderOnly} methods of one election are scheduled on this instance. Thread-safe. (I12) */
final class ElectionMethods {
    private static final Logger LOG = Loggers.getLogger(LeaderOnly.class);

    private final String election;
    private final ConfigurableListableBeanFactory beans;
    private volatile boolean areOnlyScheduled = true;

    // Guarded by this
    private final Set<String> disabled = new LinkedHashSet<>();
    private boolean hasChanged;

    ElectionMethods(String election, ConfigurableListableBeanFactory beans) {
        this.election = election;
        this.beans = beans;
    }

    void add(Method method) {
        Set<Scheduled> schedules =
                AnnotatedElementUtils.getMergedRepeatableAnnotations(method, Scheduled.class, Schedules.class);
        if (schedules.isEmpty() || AnnotatedElementUtils.hasAnnotation(method, EventListener.class)) {
            areOnlyScheduled = false;
        }
        if (!schedules.isEmpty() && areDisabled(schedules)) {
            synchronized (this) {
                hasChanged |= disabled.add(ClassUtils.getQualifiedMethodName(method));
            }
        }
    }

    /** Returns whether each method is scheduled, and none is an event listener. */
    boolean areOnlyScheduled() {
        return areOnlyScheduled;
    }

    /** Warns once for each new method. The instance still campaigns, because a test or other code may call them. */
    synchronized void warnOfDisabledSchedules() {
        if (hasChanged) {
            hasChanged = false;
            LOG.warn(
                    "Election '{}': the methods {} are not scheduled on this instance, so they run nowhere while it"
                            + " leads, unless you call them directly. If another instance should run them, create"
                            + " their beans only there, with @Profile or @ConditionalOnProperty, and give any other"
                            + " methods their own election",
                    election,
                    disabled);
        }
    }

    private boolean areDisabled(Set<Scheduled> schedules) {
        EmbeddedValueResolver values = new EmbeddedValueResolver(beans);
        return beans.getBeanNamesForType(ScheduledAnnotationBeanPostProcessor.class, true, false).length == 0
                || schedules.stream()
                        .allMatch(each -> Scheduled.CRON_DISABLED.equals(values.resolveStringValue(each.cron())));
    }
}
