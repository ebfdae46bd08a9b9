package io.reactivelock.recipes;

import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Queue;
import java.util.concurrent.TimeUnit;
import reactor.core.Disposable;
import reactor.core.scheduler.Scheduler;
import reactor.test.scheduler.VirtualTimeScheduler;

/** The threads of one process, which can be paused while time goes on for all other processes. */
final class PausableScheduler implements Scheduler {
    private final VirtualTimeScheduler time;
    private final Queue<Runnable> backlog = new ArrayDeque<>();
    private boolean paused;
    private Duration skew = Duration.ZERO;

    PausableScheduler(VirtualTimeScheduler time) {
        this.time = time;
    }

    /** Sets how far this process's wall clock is ahead. */
    void skew(Duration ahead) {
        skew = ahead;
    }

    void pause() {
        paused = true;
    }

    void resume() {
        paused = false;
        for (Runnable task = backlog.poll(); task != null; task = backlog.poll()) {
            task.run();
        }
    }

    boolean isPaused() {
        return paused;
    }

    private Runnable here(Runnable task) {
        return () -> {
            if (paused) {
                backlog.add(task);
            } else {
                task.run();
            }
        };
    }

    @Override
    public long now(TimeUnit unit) {
        return time.now(unit) + (unit == TimeUnit.NANOSECONDS ? 0 : unit.convert(skew));
    }

    @Override
    public Disposable schedule(Runnable task) {
        return time.schedule(here(task));
    }

    @Override
    public Disposable schedule(Runnable task, long delay, TimeUnit unit) {
        return time.schedule(here(task), delay, unit);
    }

    @Override
    public Worker createWorker() {
        Worker worker = time.createWorker();
        return new Worker() {
            @Override
            public Disposable schedule(Runnable task) {
                return worker.schedule(here(task));
            }

            @Override
            public Disposable schedule(Runnable task, long delay, TimeUnit unit) {
                return worker.schedule(here(task), delay, unit);
            }

            @Override
            public void dispose() {
                worker.dispose();
            }
        };
    }
}
