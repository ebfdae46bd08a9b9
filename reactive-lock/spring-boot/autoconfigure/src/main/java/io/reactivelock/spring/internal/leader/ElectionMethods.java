package io.reactivelock.spring.internal.leader;

import io.reactivelock.spring.LeaderOnly;
import java.lang.reflect.Method;
import java.util.LinkedHashSet;
import java.util.Set;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.beans.factory.config.EmbeddedValueResolver;
import org.springframework.core.annotation.AnnotatedElementUtils;
import org.springframework.scheduling.annotation.Scheduled;
import org.springframework.scheduling.annotation.ScheduledAnnotationBeanPostProcessor;
import org.springframework.scheduling.annotation.Schedules;
import org.springframework.util.ClassUtils;
import reactor.util.Logger;
import reactor.util.Loggers;

/** The {@code @LeaderOnly} methods of one election. Decides whether this instance campaigns. Thread-safe. (I12) */
final class ElectionMethods {
    private static final Logger LOG = Loggers.getLogger(LeaderOnly.class);

    private final String election;
    private final ConfigurableListableBeanFactory beans;

    // Guarded by this
    private final Set<String> disabled = new LinkedHashSet<>();
    private boolean needsCampaign;
    private boolean hasChanged;

    ElectionMethods(String election, ConfigurableListableBeanFactory beans) {
        this.election = election;
        this.beans = beans;
    }

    void add(Method method) {
        boolean isDisabled = hasDisabledSchedule(method);
        String name = ClassUtils.getQualifiedMethodName(method);
        synchronized (this) {
            if (isDisabled) {
                hasChanged |= disabled.add(name);
            } else {
                hasChanged |= !needsCampaign;
                needsCampaign = true;
            }
        }
    }

    /** Returns false if every method is {@code @Scheduled}, and none of the schedules is enabled here. */
    synchronized boolean needsCampaign() {
        return needsCampaign;
    }

    /** Logs the methods whose schedules are disabled, if anything has changed since the last call. */
    synchronized void logDisabledSchedules() {
        if (!hasChanged || disabled.isEmpty()) {
            return;
        }
        hasChanged = false;
        if (needsCampaign) {
            LOG.warn(
                    "Election '{}': the methods {} are not scheduled on this instance, so they run nowhere while it"
                            + " leads for its other methods. If another instance should run them, give them an"
                            + " election of their own",
                    election,
                    disabled);
        } else {
            LOG.info(
                    "Election '{}': this instance does not campaign, because the methods {} are not scheduled here",
                    election,
                    disabled);
        }
    }

    private boolean hasDisabledSchedule(Method method) {
        Set<Scheduled> schedules =
                AnnotatedElementUtils.getMergedRepeatableAnnotations(method, Scheduled.class, Schedules.class);
        if (schedules.isEmpty()) {
            return false;
        }
        EmbeddedValueResolver values = new EmbeddedValueResolver(beans);
        return beans.getBeanNamesForType(ScheduledAnnotationBeanPostProcessor.class, true, false).length == 0
                || schedules.stream()
                        .allMatch(each -> Scheduled.CRON_DISABLED.equals(values.resolveStringValue(each.cron())));
    }
}
