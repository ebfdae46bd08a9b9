package io.reactivelock.operate.page;

import java.time.Duration;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.Executor;
import java.util.concurrent.Future;
import java.util.concurrent.ScheduledThreadPoolExecutor;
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
    private final ScheduledThreadPoolExecutor timer;

    ServerThreads(int size, Duration limit) {
        this.limit = limit;
        ThreadFactory threads = task -> {
            Thread thread = new Thread(task, NAME);
            thread.setDaemon(true);
            return thread;
        };
        pool = new ThreadPoolExecutor(size, size, 30, TimeUnit.SECONDS, new ArrayBlockingQueue<>(QUEUED), threads);
        pool.allowCoreThreadTimeOut(true);
        timer = new ScheduledThreadPoolExecutor(1, threads, new ThreadPoolExecutor.DiscardPolicy());
        timer.setRemoveOnCancelPolicy(true);
    }

    @Override
    public void execute(Runnable task) {
        pool.execute(() -> new Limited().run(task));
    }

    void close() {
        pool.shutdownNow();
        timer.shutdownNow();
    }

    /** One task on its thread. The monitor keeps a late interrupt from hitting the thread's next task. */
    private final class Limited {
        private final Thread thread = Thread.currentThread();
        private boolean ended;

        void run(Runnable task) {
            Future<?> deadline = timer.schedule(this::interrupt, limit.toNanos(), TimeUnit.NANOSECONDS);
            try {
                task.run();
            } finally {
                deadline.cancel(false);
                synchronized (this) {
                    ended = true;
                }
            }
        }

        private synchronized void interrupt() {
            if (!ended) {
                thread.interrupt();
            }
        }
    }
}
