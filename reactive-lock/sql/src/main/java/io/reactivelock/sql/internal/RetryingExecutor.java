package io.reactivelock.sql.internal;

import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import reactor.core.scheduler.Schedulers;
import reactor.util.Logger;
import reactor.util.Loggers;

/**
 * Offers a task again while the process is at its limit of threads. A lost call of a driver would keep its connection
 * for good, and so the pool would stay empty after the shortage. Thread-safe.
 *
 * @param threads starts a thread if none is idle, and has no queue
 */
public record RetryingExecutor(Executor threads) implements Executor {
    private static final Logger LOG = Loggers.getLogger(RetryingExecutor.class);
    private static final int PAUSE_MILLIS = 100;

    @Override
    public void execute(Runnable task) {
        try {
            threads.execute(task);
        } catch (OutOfMemoryError noThread) {
            LOG.debug("A call of a driver waits for a thread", noThread); // the JVM has logged a warning
            later(task);
        }
    }

    private void later(Runnable task) {
        try {
            Schedulers.parallel().schedule(() -> execute(task), PAUSE_MILLIS, TimeUnit.MILLISECONDS);
        } catch (OutOfMemoryError noThread) {
            LOG.debug("The scheduler keeps the call until it can start its own thread", noThread);
        }
    }
}
