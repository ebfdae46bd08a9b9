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
 * The order of the steps on one connection: each starts after the one before it has passed the turn on. Steps that pass
 * it on at once run in a loop, so that thousands of queued statements need no deep stack. Thread-safe.
 */
final class RequestQueue {
    private final Queue<Consumer<Runnable>> waiting = new ArrayDeque<>(2);
    private boolean isTaken;
    private boolean isDraining;

    /** Runs a step in its turn. The step gets the action that passes the turn on, and may run it more than once. */
    void take(Consumer<Runnable> step) {
        synchronized (this) {
            waiting.add(step);
        }
        drain();
    }

    /** Runs a step in its turn and to its end, even if the subscriber cancels. */
    Mono<Void> run(Supplier<Mono<Void>> step) {
        return Mono.create(sink -> take(pass -> Mono.defer(step)
                .doOnTerminate(pass)
                .subscribe(null, sink::error, sink::success, Context.of(sink.contextView()))));
    }

    /** Tells whether no step has the turn, or waits for it. */
    synchronized boolean isFree() {
        return !isTaken && waiting.isEmpty();
    }

    /** Runs a short action and returns true, unless a step has the turn or waits for it. Later steps see its effect. */
    synchronized boolean runIfFree(Runnable action) {
        boolean isFree = isFree();
        if (isFree) {
            action.run();
        }
        return isFree;
    }

    private void drain() {
        synchronized (this) {
            if (isDraining) {
                return;
            }
            isDraining = true;
        }
        for (Consumer<Runnable> step = next(); step != null; step = next()) {
            AtomicBoolean isPassed = new AtomicBoolean();
            step.accept(() -> {
                if (isPassed.compareAndSet(false, true)) {
                    pass();
                }
            });
        }
    }

    private synchronized @Nullable Consumer<Runnable> next() {
        Consumer<Runnable> step = isTaken ? null : waiting.poll();
        isTaken |= step != null;
        isDraining = step != null;
        return step;
    }

    private void pass() {
        synchronized (this) {
            isTaken = false;
        }
        drain();
    }
}
