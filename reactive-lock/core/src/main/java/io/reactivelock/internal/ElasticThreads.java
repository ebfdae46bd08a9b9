package io.reactivelock.internal;

import java.util.concurrent.Executor;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import reactor.core.scheduler.Scheduler;

/**
 * The signal threads of one client. A few threads take the tasks in order. If blocking subscribers occupy all of them
 * and no task starts for 10 ms, the pool grows by one thread. Idle threads end. (G6)
 */
final class ElasticThreads implements Executor {
    private static final int USUAL = Math.max(2, Runtime.getRuntime().availableProcessors());
    private static final int MAX = 1_000;
    private static final long IDLE_SECONDS = 10;
    private static final long STALL_MILLIS = 10;

    private static final ThreadFactory THREADS =
            Thread.ofPlatform().daemon().name("reactive-lock-signal-", 1).factory();

    private final Scheduler timer;
    private final AtomicBoolean watching = new AtomicBoolean();
    private final AtomicInteger taken = new AtomicInteger();
    private final ThreadPoolExecutor threads;

    /**
     * @param timer a scheduler that runs no foreign code
     */
    ElasticThreads(Scheduler timer) {
        this.timer = timer;
        threads = new ThreadPoolExecutor(
                USUAL, MAX, IDLE_SECONDS, TimeUnit.SECONDS, new LinkedBlockingQueue<>(), THREADS);
        threads.allowCoreThreadTimeOut(true);
    }

    @Override
    public void execute(Runnable task) {
        threads.execute(() -> {
            taken.incrementAndGet();
            task.run();
        });
        if (!threads.getQueue().isEmpty()) {
            watch();
        }
    }

    private void watch() {
        if (watching.compareAndSet(false, true)) {
            int before = taken.get();
            Runnable check = () -> checkProgress(before);
            if (ForeignCode.thrownBy(() -> timer.schedule(check, STALL_MILLIS, TimeUnit.MILLISECONDS)) != null) {
                watching.set(false); // the client has closed
            }
        }
    }

    private void checkProgress(int before) {
        watching.set(false);
        if (threads.getQueue().isEmpty()) {
            threads.setCorePoolSize(USUAL);
            return;
        }
        int size = Math.max(threads.getCorePoolSize(), threads.getPoolSize());
        if (taken.get() == before && size < MAX) {
            threads.setCorePoolSize(size + 1);
        }
        watch();
    }

    /** Rejects new tasks. Submitted tasks still run. */
    void close() {
        threads.shutdown();
    }
}
