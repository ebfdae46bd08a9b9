package io.reactivelock.operate.page;

import java.time.Duration;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.FutureTask;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;

/**
 * The threads of a {@link LockPageServer}. The JDK's server reads and writes without a timeout, so a stalled client
 * would keep a thread for ever. A task that takes too long is therefore interrupted, which closes its connection.
 */
final class ServerThreads implements Executor {
    static final String NAME = "reactive-lock-page";
    private static final int QUEUED = 256;

    private final Duration limit;
    private final ThreadPoolExecutor pool;

    ServerThreads(int size, Duration limit) {
        this.limit = limit;
        ThreadFactory threads = Thread.ofPlatform().name(NAME).daemon().factory();
        pool = new ThreadPoolExecutor(size, size, 30, TimeUnit.SECONDS, new ArrayBlockingQueue<>(QUEUED), threads);
        pool.allowCoreThreadTimeOut(true);
    }

    @Override
    public void execute(Runnable task) {
        pool.execute(() -> runLimited(task));
    }

    /** Cancelling a finished future does nothing, so a late deadline cannot hit the thread's next task. */
    private void runLimited(Runnable task) {
        FutureTask<Boolean> request = new FutureTask<>(task, true);
        CompletableFuture.delayedExecutor(limit.toNanos(), TimeUnit.NANOSECONDS).execute(() -> request.cancel(true));
        request.run();
    }

    void close() {
        pool.shutdownNow();
    }
}
