package io.reactivelock.sql.internal;

import java.util.concurrent.Executor;
import java.util.concurrent.SynchronousQueue;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import reactor.core.scheduler.Schedulers;
import reactor.util.Logger;
import reactor.util.Loggers;

/**
 * The executor on which the guard and the JDBC lock backend run blocking JDBC calls. If the process cannot start
 * another thread, which shows as an {@code OutOfMemoryError}, it resubmits the task in the background until it can. A
 * task that runs and fails is not retried. A dropped task would never release its connection, so the connection pool
 * would stay exhausted after the shortage. Thread-safe.
 *
 * @param delegate an executor without a queue, which starts a thread if none is idle
 */
public record RetryingExecutor(Executor delegate) implements Executor {
    private static final Logger LOG = Loggers.getLogger(RetryingExecutor.class);
    private static final int RETRY_DELAY_MILLIS = 100;

    /**
     * Creates an unbounded thread pool, so that no call waits behind that of another connection. It needs no shutdown,
     * because its threads end after {@code idleSeconds} without work.
     */
    public static Executor cached(ThreadFactory factory, int idleSeconds) {
        return new RetryingExecutor(new ThreadPoolExecutor(
                0, Integer.MAX_VALUE, idleSeconds, TimeUnit.SECONDS, new SynchronousQueue<>(), factory));
    }

    /**
     * Creates a daemon thread. It inherits no thread-locals, by which a routing data source could pick a database. It
     * keeps its creator's context class loader, which a pool needs if its first checkout creates it.
     */
    public static Thread newThread(String name, Runnable task) {
        Thread thread = new Thread(null, task, name, 0, false);
        thread.setContextClassLoader(Thread.currentThread().getContextClassLoader());
        thread.setDaemon(true);
        return thread;
    }

    @Override
    public void execute(Runnable task) {
        try {
            delegate.execute(task);
        } catch (OutOfMemoryError noThread) {
            LOG.debug("A call of a driver waits for a thread", noThread); // the JVM has logged a warning
            retryLater(task);
        }
    }

    private void retryLater(Runnable task) {
        try {
            Schedulers.parallel().schedule(() -> execute(task), RETRY_DELAY_MILLIS, TimeUnit.MILLISECONDS);
        } catch (OutOfMemoryError noThread) {
            LOG.debug("The scheduler keeps the call until it can start its own thread", noThread);
        }
    }
}
