package io.reactivelock.spring.internal.scheduling;

import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.time.ZoneOffset;
import java.util.concurrent.ScheduledFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;
import org.springframework.scheduling.Trigger;
import org.springframework.scheduling.support.NoOpTaskScheduler;
import org.springframework.scheduling.support.SimpleTriggerContext;
import org.springframework.scheduling.support.TaskUtils;
import reactor.core.Disposable;
import reactor.core.scheduler.Scheduler;
import reactor.test.scheduler.VirtualTimeScheduler;

/** Runs Spring's triggers in virtual time, for an instance whose wall clock is skewed and whose tasks start late. */
final class SimulatedTaskScheduler extends NoOpTaskScheduler implements AutoCloseable {
    private final VirtualTimeScheduler time;
    private final Scheduler.Worker worker;
    private final Duration skew;
    private final Supplier<Duration> lateness;

    SimulatedTaskScheduler(VirtualTimeScheduler time, Duration skew, Supplier<Duration> lateness) {
        this.time = time;
        this.worker = time.createWorker();
        this.skew = skew;
        this.lateness = lateness;
    }

    Instant now() {
        return Instant.ofEpochMilli(time.now(TimeUnit.MILLISECONDS)).plus(skew);
    }

    @Override
    public ScheduledFuture<?> schedule(Runnable task, Trigger trigger) {
        repeat(
                task,
                trigger.nextExecution(new SimpleTriggerContext(Clock.fixed(now(), ZoneOffset.UTC))),
                due -> trigger.nextExecution(new SimpleTriggerContext(due, now(), now())));
        return super.schedule(task, trigger);
    }

    @Override
    public ScheduledFuture<?> scheduleAtFixedRate(Runnable task, Duration period) {
        repeat(task, now(), due -> due.plus(period));
        return super.scheduleAtFixedRate(task, period);
    }

    /** Runs a one-time task at once, on the caller's thread. */
    @Override
    public ScheduledFuture<?> schedule(Runnable task, Instant startTime) {
        task.run();
        return super.schedule(task, startTime);
    }

    private void repeat(Runnable task, Instant due, UnaryOperator<Instant> next) {
        long delay = Duration.between(now(), due).plus(lateness.get()).toMillis();
        worker.schedule(
                () -> {
                    TaskUtils.decorateTaskWithErrorHandler(task, null, true).run();
                    repeat(task, next.apply(due), next);
                },
                Math.max(1, delay),
                TimeUnit.MILLISECONDS);
    }

    /** Returns the scheduler for the instance's lock client, which reads the same wall clock. */
    Scheduler forLocks() {
        return new Scheduler() {
            @Override
            public long now(TimeUnit unit) {
                return time.now(unit) + unit.convert(skew);
            }

            @Override
            public Disposable schedule(Runnable task) {
                return time.schedule(task);
            }

            @Override
            public Disposable schedule(Runnable task, long delay, TimeUnit unit) {
                return time.schedule(task, delay, unit);
            }

            @Override
            public Worker createWorker() {
                return time.createWorker();
            }
        };
    }

    @Override
    public void close() {
        worker.dispose();
    }
}
