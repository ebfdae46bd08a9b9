package io.reactivelock.redis;

import static java.util.concurrent.TimeUnit.NANOSECONDS;
import static java.util.concurrent.TimeUnit.SECONDS;

import java.time.Duration;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.atomic.AtomicBoolean;
import reactor.core.scheduler.Scheduler;
import reactor.core.scheduler.Schedulers;
import reactor.util.Logger;
import reactor.util.Loggers;

/** Runs a task once after a delay, however many callers ask for it meanwhile. An idle backend thus has no timer. */
final class Alarm {
    private static final Logger LOG = Loggers.getLogger(Alarm.class);
    private static final String THREAD_NAME = "reactive-lock-redis-alarms";
    private static final long IDLE_SECONDS = 10;

    private final Scheduler timer;
    private final Runnable task;
    private final AtomicBoolean isSet = new AtomicBoolean();

    Alarm(Scheduler timer, Runnable task) {
        this.timer = timer;
        this.task = task;
    }

    /**
     * Creates the timer of one backend. A shared pool could be full of the application's work, and delay every waiter.
     * The thread starts with the first alarm, and ends when it is idle or the timer is disposed. (G6)
     */
    static Scheduler newTimer() {
        ScheduledThreadPoolExecutor executor = new ScheduledThreadPoolExecutor(1, task -> {
            Thread thread = new Thread(task, THREAD_NAME);
            thread.setDaemon(true);
            return thread;
        });
        executor.setRemoveOnCancelPolicy(true);
        executor.setKeepAliveTime(IDLE_SECONDS, SECONDS);
        executor.allowCoreThreadTimeOut(true);
        return Schedulers.fromExecutorService(executor, THREAD_NAME);
    }

    /** Sets the alarm, unless it is set already or the backend is closed. */
    void set(Duration delay) {
        if (!isSet.get() && isSet.compareAndSet(false, true)) {
            try {
                timer.schedule(this::ring, delay.toNanos(), NANOSECONDS);
            } catch (RejectedExecutionException closed) {
                LOG.debug("A closed backend sets no alarm", closed);
            } catch (OutOfMemoryError noThread) {
                isSet.set(false); // the next call starts the timer's thread, which also runs this ring
                LOG.debug("An alarm waits for a thread", noThread);
            }
        }
    }

    private void ring() {
        isSet.set(false); // first, so that work which arrives during the task sets the alarm again
        task.run();
    }
}
