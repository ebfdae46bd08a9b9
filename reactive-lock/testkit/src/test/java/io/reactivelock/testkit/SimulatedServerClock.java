package io.reactivelock.testkit;

import java.time.Duration;
import java.util.concurrent.TimeUnit;
import reactor.core.Disposable;
import reactor.core.scheduler.Scheduler;

/** The lock server's clock: the true time plus the steps so far. It schedules nothing. */
final class SimulatedServerClock implements Scheduler {
    private final Scheduler trueTime;
    private long offsetNanos;

    SimulatedServerClock(Scheduler trueTime) {
        this.trueTime = trueTime;
    }

    void step(Duration step) {
        offsetNanos += step.toNanos();
    }

    @Override
    public long now(TimeUnit unit) {
        return unit.convert(trueTime.now(TimeUnit.NANOSECONDS) + offsetNanos, TimeUnit.NANOSECONDS);
    }

    @Override
    public Disposable schedule(Runnable task) {
        throw new UnsupportedOperationException("a clock");
    }

    @Override
    public Worker createWorker() {
        throw new UnsupportedOperationException("a clock");
    }
}
