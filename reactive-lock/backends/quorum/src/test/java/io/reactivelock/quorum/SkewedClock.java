package io.reactivelock.quorum;

import java.time.Duration;
import java.util.concurrent.TimeUnit;
import reactor.core.Disposable;
import reactor.core.scheduler.Scheduler;

/** A server's clock, which a test can step. */
final class SkewedClock implements Scheduler {
    private final Scheduler trueTime;
    private long aheadNanos;

    SkewedClock(Scheduler trueTime) {
        this.trueTime = trueTime;
    }

    void step(Duration forward) {
        aheadNanos += forward.toNanos();
    }

    @Override
    public long now(TimeUnit unit) {
        return unit.convert(trueTime.now(TimeUnit.NANOSECONDS) + aheadNanos, TimeUnit.NANOSECONDS);
    }

    @Override
    public Disposable schedule(Runnable task) {
        return trueTime.schedule(task);
    }

    @Override
    public Worker createWorker() {
        return trueTime.createWorker();
    }
}
