package io.reactivelock.fencing.jdbc;

import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;
import reactor.core.CoreSubscriber;
import reactor.core.publisher.Mono;

/**
 * A serial executor for the guard's own calls on one {@link JdbcSession}. Tasks run in order, and never inside each
 * other. The steps of a {@link FencedTransaction} normally run on the waiting application thread, which saves two
 * context switches for each step. Other tasks, such as those of {@code write}, run on a guard thread. Thread-safe.
 */
final class StatementQueue implements Executor {
    private final Queue<Runnable> tasks = new ConcurrentLinkedQueue<>();

    /** The number of waiting tasks, plus one while a thread runs them. */
    private final AtomicInteger pending = new AtomicInteger();

    private volatile @Nullable Thread caller;

    @Override
    public void execute(Runnable task) {
        tasks.add(task);
        if (pending.getAndIncrement() == 0) {
            JdbcCalls.EXECUTOR.execute(() -> {
                tasks.remove().run();
                drain();
            });
        }
    }

    /**
     * Lets the thread that subscribes to {@code step} run all tasks, whoever submits them, until the queue is empty
     * again. The subscription blocks meanwhile. If the queue is busy, the thread only subscribes.
     */
    <T> Mono<T> runOnCaller(Mono<T> step) {
        return new Mono<>() {
            @Override
            public void subscribe(CoreSubscriber<? super T> actual) {
                if (!pending.compareAndSet(0, 1)) {
                    step.subscribe(actual);
                    return;
                }
                caller = Thread.currentThread();
                try {
                    step.subscribe(actual);
                } finally {
                    drain();
                    caller = null;
                }
            }
        };
    }

    private void drain() {
        while (pending.decrementAndGet() > 0) {
            tasks.remove().run();
        }
    }

    /** Returns whether no task is running or waiting. The thread inside {@link #runOnCaller} does not count itself. */
    boolean isEmpty() {
        return pending.get() == (Thread.currentThread() == caller ? 1 : 0);
    }
}
