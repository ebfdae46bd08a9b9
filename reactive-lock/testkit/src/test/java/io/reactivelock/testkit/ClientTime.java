package io.reactivelock.testkit;

import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Queue;
import java.util.concurrent.TimeUnit;
import reactor.core.Disposable;
import reactor.core.scheduler.Scheduler;
import reactor.test.scheduler.VirtualTimeScheduler;

/**
 * The clocks and timers of one process, separate from the server's true time. The clocks run at their own rate, the
 * process can be paused, and its machine can be suspended.
 */
public final class ClientTime implements Scheduler {
    private static final long NOT_SUSPENDED = Long.MIN_VALUE;

    private final VirtualTimeScheduler trueTime;
    private final double rate;
    private final Queue<Runnable> backlog = new ArrayDeque<>();
    private boolean stopped;
    private long suspendedAt = NOT_SUSPENDED;
    private long suspendedNanos;
    private long wallStepNanos;

    public ClientTime(VirtualTimeScheduler trueTime) {
        this(trueTime, 1);
    }

    public ClientTime(VirtualTimeScheduler trueTime, double rate) {
        this.trueTime = trueTime;
        this.rate = rate;
    }

    /** Pauses the process, with its timers and pending reads, while the true time advances. */
    public void pause(Duration duration) {
        stop();
        trueTime.advanceTimeBy(duration);
        resume();
    }

    /** Like a pause, but the monotonic clock also stands still. */
    public void suspend(Duration duration) {
        suspend();
        trueTime.advanceTimeBy(duration);
        resume();
    }

    public void stop() {
        stopped = true;
    }

    /** Like a stop, but the monotonic clock also stands still. */
    public void suspend() {
        stop();
        if (suspendedAt == NOT_SUSPENDED) {
            suspendedAt = trueNanos();
        }
    }

    public boolean isStopped() {
        return stopped;
    }

    /** Steps the wall clock, as an operator or NTP does. */
    public void stepWall(Duration step) {
        wallStepNanos += step.toNanos();
    }

    public void resume() {
        stopped = false;
        if (suspendedAt != NOT_SUSPENDED) {
            suspendedNanos += trueNanos() - suspendedAt;
            suspendedAt = NOT_SUSPENDED;
        }
        for (Runnable task = backlog.poll(); task != null; task = backlog.poll()) {
            task.run();
        }
    }

    @Override
    public long now(TimeUnit unit) {
        boolean wall = unit.compareTo(TimeUnit.MILLISECONDS) >= 0;
        long own = (long) ((trueNanos() - (wall ? 0 : suspendedNanos)) * rate) + (wall ? wallStepNanos : 0);
        return unit.convert(own, TimeUnit.NANOSECONDS);
    }

    private long trueNanos() {
        return trueTime.now(TimeUnit.NANOSECONDS);
    }

    private Runnable inThisProcess(Runnable task) {
        return () -> {
            if (stopped) {
                backlog.add(task);
            } else {
                task.run();
            }
        };
    }

    private long trueDelay(long delay, TimeUnit unit) {
        return (long) Math.ceil(unit.toNanos(delay) / rate);
    }

    @Override
    public Disposable schedule(Runnable task) {
        return trueTime.schedule(inThisProcess(task));
    }

    @Override
    public Disposable schedule(Runnable task, long delay, TimeUnit unit) {
        return trueTime.schedule(inThisProcess(task), trueDelay(delay, unit), TimeUnit.NANOSECONDS);
    }

    @Override
    public Worker createWorker() {
        Worker worker = trueTime.createWorker();
        return new Worker() {
            @Override
            public Disposable schedule(Runnable task) {
                return worker.schedule(inThisProcess(task));
            }

            @Override
            public Disposable schedule(Runnable task, long delay, TimeUnit unit) {
                return worker.schedule(inThisProcess(task), trueDelay(delay, unit), TimeUnit.NANOSECONDS);
            }

            @Override
            public void dispose() {
                worker.dispose();
            }
        };
    }
}
