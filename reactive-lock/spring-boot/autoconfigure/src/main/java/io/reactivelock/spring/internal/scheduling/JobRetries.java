package io.reactivelock.spring.internal.scheduling;

import io.reactivelock.recipes.internal.JobTrigger;
import java.lang.reflect.Method;
import java.time.Instant;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CancellationException;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.springframework.aop.support.AopUtils;
import org.springframework.beans.factory.BeanFactory;
import org.springframework.scheduling.config.ScheduledTask;
import org.springframework.scheduling.config.ScheduledTaskHolder;
import org.springframework.scheduling.config.ScheduledTaskRegistrar;
import org.springframework.scheduling.config.Task;
import org.springframework.scheduling.support.ScheduledMethodRunnable;
import reactor.core.Disposable;
import reactor.core.Disposables;
import reactor.core.Exceptions;
import reactor.core.publisher.Mono;
import reactor.core.scheduler.Schedulers;

/**
 * Runs each retry of a blocking job as a new task of its scheduler, which by default has only one thread for all tasks.
 * The task calls the bean's proxy again, so that outer advice surrounds the work and sees a final failure. (I14)
 *
 * @param qualifier the {@code scheduler} attribute of the task, which may be empty
 * @param waiting the waiting retries of all jobs; disposing it reports their triggers as missed
 */
public record JobRetries(
        BeanFactory beans,
        Method method,
        String qualifier,
        Supplier<@Nullable ScheduledTaskRegistrar> registrar,
        Disposable.Composite waiting) {
    private static final ThreadLocal<Retry> RUNNING = new ThreadLocal<>();

    /** Returns the trigger that the current task continues, or null. Throws the failure that ended its retries. */
    public @Nullable JobTrigger resume() {
        Retry retry = RUNNING.get();
        return retry != null && retry.belongsTo(this) ? retry.resume() : null;
    }

    /** Returns false if the caller must wait itself, as in a direct call or a repeated call by outer advice. */
    public boolean reschedule(JobTrigger trigger, Object proxy) {
        ScheduledTaskRegistrar tasks = registrar.get();
        Retry running = RUNNING.get();
        if (tasks == null || (running != null && !running.trigger.equals(trigger)) || !isCalledByScheduler(proxy)) {
            return false;
        }
        Retry retry = new Retry(trigger, proxy, tasks);
        if (waiting.add(retry)) {
            retry.start();
        }
        return true;
    }

    /** Spring does not mark its calls, so only the stack shows that nobody waits for the result. It omits reflection. */
    private static boolean isCalledByScheduler(Object proxy) {
        return StackWalker.getInstance()
                .walk(frames -> frames.map(StackWalker.StackFrame::getClassName)
                        .dropWhile(name -> !name.equals(proxy.getClass().getName()))
                        .skip(1)
                        .limit(1)
                        .anyMatch(ScheduledMethodRunnable.class.getName()::equals));
    }

    /** Whoever removes a retry from {@link #waiting} must continue or end its trigger. */
    private final class Retry extends ScheduledMethodRunnable implements Disposable {
        private final JobTrigger trigger;
        private final ScheduledTaskRegistrar tasks;
        private final Disposable.Swap wait = Disposables.swap();
        private volatile @Nullable Throwable failure;
        private boolean isResumed;

        Retry(JobTrigger trigger, Object proxy, ScheduledTaskRegistrar tasks) {
            super(
                    proxy,
                    AopUtils.selectInvocableMethod(method, proxy.getClass()),
                    qualifier,
                    tasks::getObservationRegistry);
            this.trigger = trigger;
            this.tasks = tasks;
        }

        void start() {
            wait.update(trigger.suspend()
                    .doOnError(e -> failure = e)
                    .onErrorComplete()
                    .publishOn(Schedulers.boundedElastic()) // Spring may look up its scheduler bean, which can block
                    .then(Mono.fromRunnable(this::schedule))
                    .subscribe(null, this::abandon));
        }

        @SuppressWarnings("FutureReturnValueIgnored") // the scheduler's error handler reports a failure
        private void schedule() {
            if (trigger.isPending()) {
                Objects.requireNonNull(tasks.getScheduler()).schedule(this, Instant.EPOCH); // due on any clock
            } else {
                waiting.remove(this);
            }
        }

        @Override
        public void run() {
            if (!waiting.remove(this)) {
                return;
            }
            RUNNING.set(this);
            try {
                task().run();
            } finally {
                RUNNING.remove();
                if (!isResumed) {
                    trigger.end(new CancellationException("outer advice did not proceed with its retry"))
                            .subscribe();
                }
            }
        }

        @SuppressWarnings("ReferenceEquality") // two jobs can have equal components
        boolean belongsTo(JobRetries retries) {
            return JobRetries.this == retries;
        }

        @Nullable
        JobTrigger resume() {
            if (isResumed) {
                return null;
            }
            isResumed = true;
            Throwable last = failure;
            try {
                if (last != null) {
                    throw Exceptions.propagate(last);
                }
                trigger.resume();
                return trigger;
            } catch (RuntimeException e) {
                trigger.end(e).subscribe();
                throw e;
            }
        }

        /** Prefers the registered task, whose last outcome Actuator reports. Spring exposes only its description. */
        private Runnable task() {
            List<Runnable> registered = beans.getBeanProvider(ScheduledTaskHolder.class).stream()
                    .flatMap(holder -> holder.getScheduledTasks().stream())
                    .map(ScheduledTask::getTask)
                    .filter(task -> task.toString().equals(toString()))
                    .map(Task::getRunnable)
                    .distinct()
                    .toList();
            return registered.size() == 1 ? registered.get(0) : super::run;
        }

        private void abandon(Throwable reason) {
            if (waiting.remove(this)) {
                trigger.end(reason).subscribe();
            }
        }

        @Override
        public void dispose() {
            wait.dispose();
            trigger.end(new CancellationException("the application is shutting down"))
                    .subscribe();
        }
    }
}
