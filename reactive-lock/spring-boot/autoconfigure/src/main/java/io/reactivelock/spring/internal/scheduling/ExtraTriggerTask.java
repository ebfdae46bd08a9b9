package io.reactivelock.spring.internal.scheduling;

import io.reactivelock.recipes.internal.ExtraTriggers;
import io.reactivelock.spring.Locked;
import java.util.Map;
import org.springframework.core.annotation.MergedAnnotation;
import org.springframework.scheduling.annotation.Scheduled;
import org.springframework.scheduling.annotation.ScheduledAnnotationBeanPostProcessor;
import org.springframework.scheduling.config.ScheduledTaskRegistrar;
import org.springframework.util.ClassUtils;
import reactor.core.Disposable;
import reactor.core.Disposable.Composite;
import reactor.core.Disposables;
import reactor.core.publisher.Mono;
import reactor.core.scheduler.Schedulers;
import reactor.util.Logger;
import reactor.util.Loggers;

/**
 * A startup task that triggers a job outside its schedule, to catch up or to make a further attempt.
 *
 * @param untilShutdown receives what the shutdown must cancel
 */
record ExtraTriggerTask(
        ScheduledTaskRegistrar registrar, PeriodicJob job, Object bean, boolean catchesUp, Composite untilShutdown)
        implements Runnable {
    private static final Logger LOG = Loggers.getLogger(Locked.class);

    @Override
    public void run() {
        Disposable.Swap latest = Disposables.swap();
        untilShutdown.add(ExtraTriggers.of(job.runner().schedule(), catchesUp)
                .concatMap(_ -> Mono.fromRunnable(() -> latest.replace(new Trigger().schedule()))
                        .subscribeOn(Schedulers.boundedElastic()) // Spring may look up its scheduler, which can block
                        .doOnError(e ->
                                LOG.error("Could not trigger " + ClassUtils.getQualifiedMethodName(job.method()), e))
                        .onErrorComplete())
                .subscribe());
        untilShutdown.add(latest);
    }

    /** Actuator lists a task by this text. */
    @Override
    public String toString() {
        return "Extra triggers of " + ClassUtils.getQualifiedMethodName(job.method());
    }

    /**
     * Extends Spring's post-processor to reuse its handling of schedulers, observations and reactive methods, but is not
     * a bean. Each trigger has its own, because a post-processor keeps all its tasks.
     */
    private final class Trigger extends ScheduledAnnotationBeanPostProcessor implements Disposable {
        Trigger() {
            super(ExtraTriggerTask.this.registrar);
        }

        Disposable schedule() {
            Scheduled immediately = MergedAnnotation.of(
                            Scheduled.class, Map.of("initialDelay", 0L, "scheduler", job.scheduler()))
                    .synthesize();
            processScheduled(immediately, job.method(), bean);
            return this;
        }

        @Override
        public void dispose() {
            postProcessBeforeDestruction(bean, job.method().getName());
        }
    }
}
