package io.reactivelock.jdbc;

import io.reactivelock.sql.internal.RetryingExecutor;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Executor;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;
import reactor.core.scheduler.Schedulers;

/**
 * Runs the driver's calls for one connection in order. Thread-safe.
 *
 * <p>A thread belongs to the connection only during a call. It gives the connection up before it signals the result, so
 * a slow subscriber delays no later call, and the result needs no move to another thread. (B8)
 */
final class CallQueue {
    /** Limits the threads that slow subscribers can occupy. Further results wait for the parallel scheduler. */
    static final int MOST_SIGNALS = 32;

    private static final Semaphore SIGNALS = new Semaphore(MOST_SIGNALS);
    private static final int IDLE_SECONDS = 10;

    private static final Executor THREADS = RetryingExecutor.cached(Threads.FACTORY, IDLE_SECONDS);

    private final Queue<Call> waiting = new ConcurrentLinkedQueue<>();
    private final AtomicBoolean isBusy = new AtomicBoolean();

    /** A use of the connection. */
    interface Call {
        /** Blocks in the driver, and returns the signal of the outcome, or null if nobody waits for one. */
        @Nullable
        Runnable run();
    }

    void add(Call call) {
        waiting.add(call);
        startNext();
    }

    /** Tells whether a call waits for the running one. */
    boolean hasWaiting() {
        return !waiting.isEmpty();
    }

    private void startNext() {
        if (hasWaiting() && isBusy.compareAndSet(false, true)) {
            THREADS.execute(this::runNext);
        }
    }

    private void runNext() {
        Runnable signal;
        try {
            Call call = waiting.poll();
            signal = call == null ? null : call.run();
        } finally {
            isBusy.set(false);
            startNext();
        }
        if (signal != null) {
            deliver(signal);
        }
    }

    private static void deliver(Runnable signal) {
        if (!SIGNALS.tryAcquire()) {
            Schedulers.parallel().schedule(signal);
            return;
        }
        try {
            signal.run();
        } finally {
            SIGNALS.release();
        }
    }
}
