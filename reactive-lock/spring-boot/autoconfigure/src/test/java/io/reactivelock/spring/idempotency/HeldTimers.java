package io.reactivelock.spring.idempotency;

import static io.reactivelock.Waiting.waitUntil;

import java.time.Duration;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.TimeUnit;
import reactor.core.Disposable;
import reactor.core.scheduler.Scheduler;
import reactor.core.scheduler.Schedulers;

/**
 * Replaces Reactor's parallel scheduler until it is closed. A timer with the given delay fires only when the test says
 * so, however long the preparation takes. All other timers run in real time.
 */
final class HeldTimers implements AutoCloseable {
    private final Scheduler real = Schedulers.parallel();
    private final Queue<Runnable> held = new ConcurrentLinkedQueue<>();
    private final Duration delay;
    private final Schedulers.Snapshot before;

    HeldTimers(Duration delay) {
        this.delay = delay;
        before = Schedulers.setFactoryWithSnapshot(new Schedulers.Factory() {
            @Override
            public Scheduler newParallel(int parallelism, ThreadFactory threads) {
                return new Holding();
            }
        });
    }

    Duration delay() {
        return delay;
    }

    /** Waits for a timer, and fires it. */
    void expire() {
        waitUntil(() -> !held.isEmpty());
        real.schedule(held.remove());
    }

    @Override
    public void close() {
        Schedulers.resetFrom(before);
    }

    private final class Holding implements Scheduler {
        @Override
        public Disposable schedule(Runnable task) {
            return real.schedule(task);
        }

        @Override
        public Disposable schedule(Runnable task, long time, TimeUnit unit) {
            if (unit.toNanos(time) != delay.toNanos()) {
                return real.schedule(task, time, unit);
            }
            held.add(task);
            return () -> held.remove(task);
        }

        @Override
        public Disposable schedulePeriodically(Runnable task, long first, long period, TimeUnit unit) {
            return real.schedulePeriodically(task, first, period, unit);
        }

        @Override
        public Worker createWorker() {
            return real.createWorker();
        }
    }
}
