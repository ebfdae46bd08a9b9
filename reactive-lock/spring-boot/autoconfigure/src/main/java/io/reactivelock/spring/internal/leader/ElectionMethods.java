package io.reactivelock.spring.internal.leader;

import io.reactivelock.spring.LeaderOnly;
import io.reactivelock.spring.Locked;
import io.reactivelock.spring.internal.scheduling.Triggers;
import java.lang.reflect.Method;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.ConcurrentSkipListSet;
import java.util.concurrent.atomic.AtomicBoolean;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.context.event.EventListener;
import org.springframework.core.annotation.AnnotatedElementUtils;
import org.springframework.scheduling.annotation.Scheduled;
import org.springframework.scheduling.annotation.ScheduledAnnotationBeanPostProcessor;
import org.springframework.util.ClassUtils;
import reactor.util.Logger;
import reactor.util.Loggers;

/** Tracks how the {@code @LeaderOnly} methods of one election are scheduled on this instance. Thread-safe. (I12) */
final class ElectionMethods {
    private static final Logger LOG = Loggers.getLogger(LeaderOnly.class);

    private final String election;
    private final ConfigurableListableBeanFactory beans;
    private final Set<String> disabledJobs = new ConcurrentSkipListSet<>();
    private final AtomicBoolean isWarningDue = new AtomicBoolean();
    private volatile boolean areOnlyScheduled = true;
    private volatile boolean hasEnabledJob;
    private volatile boolean hasFenced;

    ElectionMethods(String election, ConfigurableListableBeanFactory beans) {
        this.election = election;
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
        if (!areDisabled(schedules)) {
            hasEnabledJob = true;
        } else if (disabledJobs.add(ClassUtils.getQualifiedMethodName(method))) {
            isWarningDue.set(true);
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
        return !disabledJobs.isEmpty() && !hasEnabledJob;
    }

    /**
     * Warns once for each disabled job that this instance may keep from running. It must lead for its other methods, and
     * cannot know whether any other instance schedules that job.
     */
    void warnOfDisabledJobs() {
        if (isWarningDue.getAndSet(false)) {
            LOG.warn(
                    "Election '{}': the methods {} are not scheduled on this instance, so they run nowhere while it"
                            + " leads for the election's other methods. If another instance should run them, give them"
                            + " their own election",
                    election,
                    disabledJobs);
        }
    }

    private boolean areDisabled(Set<Scheduled> schedules) {
        return beans.getBeanNamesForType(ScheduledAnnotationBeanPostProcessor.class, true, false).length == 0
                || schedules.stream().allMatch(each -> Triggers.isDisabled(each, beans));
    }
}
