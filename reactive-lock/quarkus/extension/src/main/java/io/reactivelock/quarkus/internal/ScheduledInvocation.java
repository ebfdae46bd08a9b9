package io.reactivelock.quarkus.internal;

import io.quarkus.arc.Arc;
import io.quarkus.scheduler.Scheduled;
import io.quarkus.scheduler.ScheduledExecution;
import io.quarkus.scheduler.Scheduler;
import io.quarkus.scheduler.Trigger;
import io.quarkus.scheduler.common.runtime.OffloadingInvoker;
import io.quarkus.scheduler.common.runtime.ScheduledInvoker;
import io.quarkus.scheduler.common.runtime.SchedulerContext;
import io.quarkus.scheduler.common.runtime.util.SchedulerUtils;
import io.vertx.core.Vertx;
import java.lang.reflect.Method;
import java.time.Duration;
import java.time.Instant;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import reactor.core.publisher.Mono;
import reactor.core.scheduler.Schedulers;

/**
 * Calls a {@code @Scheduled} method outside its schedule. It uses the scheduler's own invoker, so the method gets the
 * same kind of thread, Vert.x context and request context as in a scheduled call.
 */
record ScheduledInvocation(
        Scheduler scheduler, Trigger trigger, Scheduled.SkipPredicate skip, ScheduledInvoker invoker) {
    private record Execution(Trigger getTrigger, Instant getFireTime, Instant getScheduledFireTime)
            implements ScheduledExecution {}

    /** Returns empty if this instance has no scheduler. Call it after the scheduler's startup. */
    static Optional<ScheduledInvocation> of(Method method) {
        Scheduler scheduler = bean(Scheduler.class);
        if (!scheduler.isStarted()) {
            return Optional.empty();
        }
        String description = method.getDeclaringClass().getName() + "#" + method.getName();
        SchedulerContext context = bean(SchedulerContext.class);
        Trigger trigger = scheduler.getScheduledJobs().stream()
                .filter(each -> description.equals(each.getMethodDescription()))
                .findFirst()
                .orElseThrow(() -> unknown(method));
        ScheduledInvoker invoker = context.getScheduledMethods().stream()
                .filter(each -> description.equals(each.getMethodDescription()))
                .findFirst()
                .map(found -> context.createInvoker(found.getInvokerClassName()))
                .orElseThrow(() -> unknown(method));
        Scheduled.SkipPredicate skip = SchedulerUtils.instantiateBeanOrClass(
                method.getAnnotation(Scheduled.class).skipExecutionIf());
        return Optional.of(
                new ScheduledInvocation(scheduler, trigger, skip, new OffloadingInvoker(invoker, bean(Vertx.class))));
    }

    private static <T> T bean(Class<T> type) {
        return Arc.container().select(type).get();
    }

    private static IllegalStateException unknown(Method method) {
        return new IllegalStateException("@Locked on " + LockedMethod.nameOf(method)
                + ": the scheduler does not know this method, so it cannot be repeated; remove attempts and catchUp");
    }

    /** Completes once the method is not paused. If the scheduler cannot tell, {@link #call} reports that failure. */
    Mono<Void> whenResumed() {
        return Mono.fromCallable(this::isPaused)
                .subscribeOn(Schedulers.boundedElastic())
                .filter(isPaused -> !isPaused)
                .repeatWhenEmpty(checks -> checks.delayElements(Duration.ofSeconds(1)))
                .onErrorComplete()
                .then();
    }

    /** Can block with Quartz. */
    private boolean isPaused() {
        return !scheduler.isRunning() || scheduler.isPaused(trigger.getId());
    }

    /** Calls the method for a period, unless the application has paused it. */
    Mono<Void> call(long period) {
        return Mono.<CompletionStage<Void>>fromCallable(() -> {
                    Execution execution = new Execution(
                            trigger,
                            Instant.ofEpochMilli(Schedulers.parallel().now(TimeUnit.MILLISECONDS)),
                            Instant.ofEpochMilli(period));
                    return isPaused() || skip.test(execution) ? null : invoker.invoke(execution);
                })
                .subscribeOn(Schedulers.boundedElastic())
                .flatMap(Mono::fromCompletionStage);
    }
}
