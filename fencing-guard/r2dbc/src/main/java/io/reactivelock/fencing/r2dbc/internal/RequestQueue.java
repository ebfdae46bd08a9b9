package io.reactivelock.fencing.r2dbc.internal;

import java.util.ArrayDeque;
import java.util.Queue;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import reactor.core.publisher.Mono;
import reactor.util.context.Context;

/**
 * A non-blocking FIFO mutex for the steps on one {@link FencedR2dbcConnection}, or the parts of one {@link SplitBatch}.
 * A step holds the queue from its start until it releases it, and starts on a thread that adds a step or releases the
 * queue. Steps that release it at once run in a loop, so thousands of queued statements cannot overflow the stack.
 * Thread-safe.
 */
final class RequestQueue {
    private final Queue<Consumer<Runnable>> waiting = new ArrayDeque<>(2);
    private boolean isHeld;
    private boolean isDraining;

    /**
     * Queues a step, which may start during this call. It receives the idempotent action that releases the queue. It
     * must not throw, or no later step would start.
     */
    void acquire(Consumer<Runnable> step) {
        synchronized (this) {
            waiting.add(step);
        }
        drain();
    }

    /** Queues a step that holds the queue until its Mono terminates. A cancellation neither skips nor stops it. */
    Mono<Void> run(Supplier<Mono<Void>> step) {
        return Mono.create(sink -> acquire(release -> Mono.defer(step)
                .doOnTerminate(release)
                .subscribe(null, sink::error, sink::success, Context.of(sink.contextView()))));
    }

    /** Returns whether no step is running or waiting. */
    synchronized boolean isIdle() {
        return !isHeld && waiting.isEmpty();
    }

    /**
     * Runs a short action only if the queue is idle, and returns whether it ran. All later steps see the action's
     * effect.
     */
    synchronized boolean runIfIdle(Runnable action) {
        boolean isIdle = isIdle();
        if (isIdle) {
            action.run();
        }
        return isIdle;
    }

    private void drain() {
        synchronized (this) {
            if (isDraining) {
                return;
            }
            isDraining = true;
        }
        for (Consumer<Runnable> step = next(); step != null; step = next()) {
            AtomicBoolean isReleased = new AtomicBoolean();
            step.accept(() -> {
                if (isReleased.compareAndSet(false, true)) {
                    release();
                }
            });
        }
    }

    private synchronized @Nullable Consumer<Runnable> next() {
        Consumer<Runnable> step = isHeld ? null : waiting.poll();
        isHeld |= step != null;
        isDraining = step != null;
        return step;
    }

    private void release() {
        synchronized (this) {
            isHeld = false;
        }
        drain();
    }
}
