package io.reactivelock.spring.internal.scheduling;

import io.reactivelock.spring.Locked;
import java.util.Map;
import org.springframework.core.annotation.MergedAnnotation;
import org.springframework.scheduling.annotation.Scheduled;
import org.springframework.scheduling.annotation.ScheduledAnnotationBeanPostProcessor;
import org.springframework.scheduling.config.ScheduledTaskRegistrar;
import org.springframework.util.ClassUtils;
import reactor.core.Disposable;
import reactor.core.Disposables;
import reactor.core.scheduler.Schedulers;
import reactor.util.Logger;
import reactor.util.Loggers;

/**
 * A startup task that triggers an overdue job once. It extends Spring's post-processor to reuse its handling of
 * schedulers, observations and reactive methods, but is not registered as a bean.
 */
final class CatchUpTask extends ScheduledAnnotationBeanPostProcessor implements Runnable, Disposable {
    private static final Logger LOG = Loggers.getLogger(Locked.class);

    private final PeriodicJob job;
    private final Object bean;
    private final Disposable.Swap check = Disposables.swap();

    CatchUpTask(ScheduledTaskRegistrar registrar, PeriodicJob job, Object bean) {
        super(registrar);
        this.job = job;
        this.bean = bean;
    }

    @Override
    public void run() {
        Scheduled immediately = MergedAnnotation.of(
                        Scheduled.class,
                        Map.of("initialDelay", 0L, "scheduler", job.trigger().scheduler()))
                .synthesize();
        check.update(job.runner()
                .schedule()
                .needsCatchUp()
                .filter(isOverdue -> isOverdue)
                .publishOn(Schedulers.boundedElastic()) // Spring may look up its scheduler bean, which can block
                .doOnNext(overdue -> processScheduled(immediately, job.method(), bean))
                .subscribe(
                        null,
                        e -> LOG.error(
                                "Could not catch up on " + ClassUtils.getQualifiedMethodName(job.method())
                                        + "; the job runs again at its next scheduled time",
                                e)));
    }

    @Override
    public void dispose() {
        check.dispose();
        postProcessBeforeDestruction(bean, job.method().getName());
    }
}
