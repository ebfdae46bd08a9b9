package io.reactivelock.redis;

import static java.util.concurrent.TimeUnit.NANOSECONDS;

import java.time.Duration;
import java.util.concurrent.atomic.AtomicBoolean;
import reactor.core.scheduler.Scheduler;

/** Runs a task once after a delay, however many callers ask for it meanwhile. An idle backend thus has no timer. */
final class Alarm {
    private final Scheduler timer;
    private final Runnable task;
    private final AtomicBoolean isSet = new AtomicBoolean();

    Alarm(Scheduler timer, Runnable task) {
        this.timer = timer;
        this.task = task;
    }

    /** Sets the alarm, unless it is set already. */
    void set(Duration delay) {
        if (!isSet.get() && isSet.compareAndSet(false, true)) {
            timer.schedule(this::ring, delay.toNanos(), NANOSECONDS);
        }
    }

    private void ring() {
        isSet.set(false); // first, so that work which arrives during the task sets the alarm again
        task.run();
    }
}
