package io.reactivelock.spring.internal.leader;

import io.reactivelock.spring.LeaderOnly;
import io.reactivelock.spring.Locked;
import io.reactivelock.spring.internal.scheduling.Triggers;
import java.lang.reflect.Method;
import java.util.Objects;
import java.util.Set;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.context.event.EventListener;
import org.springframework.core.annotation.AnnotatedElementUtils;
import org.springframework.scheduling.annotation.Scheduled;
import org.springframework.scheduling.annotation.ScheduledAnnotationBeanPostProcessor;

/** Tracks how the {@code @LeaderOnly} methods of one election are scheduled on this instance. Thread-safe. (I12) */
final class ElectionMethods {
    private final ConfigurableListableBeanFactory beans;
    private volatile boolean areOnlyScheduled = true;
    private volatile boolean hasEnabledJob;
    private volatile boolean hasDisabledJob;
    private volatile boolean hasFenced;

    ElectionMethods(ConfigurableListableBeanFactory beans) {
        this.beans = beans;
    }

    static boolean isFenced(Method method) {
        LeaderOnly annotation = AnnotatedElementUtils.findMergedAnnotation(method, LeaderOnly.class);
        return Objects.requireNonNull(annotation).fenced() != Locked.Fencing.FALSE;
    }

    /** Returns whether any method is fenced, so that each term must advance the fences. */
    boolean hasFenced() {
        return hasFenced;
    }

    void add(Method method) {
        if (isFenced(method)) {
            hasFenced = true;
        }
        Set<Scheduled> schedules = Triggers.of(method);
        if (schedules.isEmpty() || AnnotatedElementUtils.hasAnnotation(method, EventListener.class)) {
            areOnlyScheduled = false;
        }
        if (schedules.isEmpty()) {
            return;
        }
        if (areDisabled(schedules)) {
            hasDisabledJob = true;
        } else {
            hasEnabledJob = true;
        }
    }

    /** Returns whether each method is scheduled, and none is an event listener. */
    boolean areOnlyScheduled() {
        return areOnlyScheduled;
    }

    /**
     * Returns whether the election has jobs, but this instance schedules none of them. They would not run if it led.
     */
    boolean isIdle() {
        return hasDisabledJob && !hasEnabledJob;
    }

    private boolean areDisabled(Set<Scheduled> schedules) {
        return beans.getBeanNamesForType(ScheduledAnnotationBeanPostProcessor.class, true, false).length == 0
                || schedules.stream().allMatch(each -> Triggers.isDisabled(each, beans));
    }
}
