package io.reactivelock.spring.internal.scheduling;

import java.time.Clock;
import java.time.ZoneId;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;
import org.springframework.beans.factory.BeanFactory;
import org.springframework.beans.factory.BeanNotOfRequiredTypeException;
import org.springframework.beans.factory.NoSuchBeanDefinitionException;
import org.springframework.beans.factory.annotation.BeanFactoryAnnotationUtils;
import org.springframework.scheduling.TaskScheduler;
import org.springframework.scheduling.config.ScheduledTaskRegistrar;
import org.springframework.scheduling.config.TaskSchedulerRouter;

/** Resolves the default time zone of a cron expression as Spring does, from the clock of the task's scheduler. */
final class CronZoneResolver {
    private final BeanFactory beans;
    private final Map<String, ZoneId> byQualifier = new ConcurrentHashMap<>();
    private volatile @Nullable ScheduledTaskRegistrar registrar;
    private volatile ZoneId zoneAtStartup = ZoneId.systemDefault();

    CronZoneResolver(BeanFactory beans) {
        this.beans = beans;
    }

    void setRegistrar(ScheduledTaskRegistrar tasks) {
        zoneAtStartup = ZoneId.systemDefault();
        registrar = tasks;
    }

    /** @param qualifier the {@code scheduler} attribute of the task, which may be empty */
    ZoneId of(String qualifier) {
        ScheduledTaskRegistrar tasks = registrar;
        if (tasks == null) {
            return ZoneId.systemDefault();
        }
        TaskScheduler configured = tasks.getScheduler(); // any SchedulingConfigurer can replace Spring's router
        if (configured != null && !(configured instanceof TaskSchedulerRouter)) {
            return zoneOf(configured);
        }
        ZoneId zone = byQualifier.get(qualifier);
        if (zone == null) { // not computeIfAbsent, because the lookup may create beans
            zone = bean(qualifier) instanceof TaskScheduler scheduler ? zoneOf(scheduler) : zoneAtStartup;
            byQualifier.put(qualifier, zone);
        }
        return zone;
    }

    private ZoneId zoneOf(TaskScheduler scheduler) {
        Clock clock = scheduler.getClock();
        return clock == null ? zoneAtStartup : clock.getZone(); // a mock has no clock
    }

    /** Selects the bean as {@link TaskSchedulerRouter} does. Spring wraps a plain executor at startup. */
    private @Nullable Object bean(String qualifier) {
        try {
            return qualifier.isEmpty()
                    ? beans.getBean(TaskScheduler.class)
                    : BeanFactoryAnnotationUtils.qualifiedBeanOfType(beans, TaskScheduler.class, qualifier);
        } catch (NoSuchBeanDefinitionException | BeanNotOfRequiredTypeException e) {
            String name = TaskSchedulerRouter.DEFAULT_TASK_SCHEDULER_BEAN_NAME;
            return qualifier.isEmpty() && beans.containsBean(name) ? beans.getBean(name) : null;
        }
    }
}
