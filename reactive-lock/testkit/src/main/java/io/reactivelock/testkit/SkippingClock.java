package io.reactivelock.testkit;

import java.time.Duration;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import reactor.core.Disposable;
import reactor.core.scheduler.Scheduler;

/**
 * A client's scheduler whose clock a test can move forward. The test takes a lease that outlasts any preparation, and
 * ends it on purpose. The server's clock does not move.
 */
final class SkippingClock implements Scheduler {
    /** The client's timer wakes this often, reads the clock, and so notices a skip. */
    private static final long LONGEST_SLEEP_NANOS = Duration.ofMillis(20).toNanos();

    private final Scheduler scheduler;
    private final AtomicLong skippedMillis = new AtomicLong();
    private volatile boolean isUsed;

    SkippingClock(Scheduler scheduler) {
        this.scheduler = scheduler;
    }

    void skip(Duration time) {
        skippedMillis.addAndGet(time.toMillis());
    }

    /** Returns whether a client runs its timer here. An adapter may have chosen a scheduler of its own. */
    boolean isUsed() {
        return isUsed;
    }

    @Override
    public long now(TimeUnit unit) {
        return scheduler.now(unit) + unit.convert(skippedMillis.get(), TimeUnit.MILLISECONDS);
    }

    @Override
    public Disposable schedule(Runnable task) {
        return scheduler.schedule(task);
    }

    @Override
    public Disposable schedule(Runnable task, long delay, TimeUnit unit) {
        return scheduler.schedule(task, delay, unit);
    }

    @Override
    public Worker createWorker() {
        isUsed = true;
        Worker worker = scheduler.createWorker();
        return new Worker() {
            @Override
            public Disposable schedule(Runnable task) {
                return worker.schedule(task);
            }

            @Override
            public Disposable schedule(Runnable task, long delay, TimeUnit unit) {
                return worker.schedule(task, Math.min(unit.toNanos(delay), LONGEST_SLEEP_NANOS), TimeUnit.NANOSECONDS);
            }

            @Override
            public void dispose() {
                worker.dispose();
            }
        };
    }
}
