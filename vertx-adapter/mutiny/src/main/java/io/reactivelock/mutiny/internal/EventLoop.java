package io.reactivelock.mutiny.internal;

import io.vertx.core.Context;
import io.vertx.core.Vertx;
import java.util.Map;
import java.util.concurrent.RejectedExecutionException;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * A context of an event loop of Vert.x 4 or 5.
 *
 * @param isCopy whether the context continues a call from another context of the same event loop
 */
record EventLoop(Context context, boolean isCopy) {
    /** Ignores a worker's context. Its tasks run in turn, so a result would queue behind the task that awaits it. */
    static @Nullable EventLoop current() {
        Context context = Vertx.currentContext();
        return context != null && context.isEventLoopContext() ? new EventLoop(context, false) : null;
    }

    /** Returns a copy of the current context, without the local data whose keys pass the test. */
    static EventLoop copyOfCurrent(Predicate<Object> isLeftOut) {
        Context copy = VertxContexts.copy(Vertx.currentContext());
        for (Map<?, ?> data : VertxContexts.data(copy)) {
            data.keySet().stream().filter(isLeftOut).toList().forEach(data::remove);
        }
        return new EventLoop(copy, true);
    }

    /**
     * Runs a task on this context, and at once if that is current. A copy is also entered at once from its event loop,
     * so that no other task can overtake a cancellation.
     */
    void enter(Runnable task) {
        if (isCurrent()) {
            task.run();
        } else if (isCopy && Context.isOnEventLoopThread()) {
            VertxContexts.emit(context, task);
        } else {
            later(task);
        }
    }

    /** A worker thread has the same context during {@code executeBlocking}. */
    boolean isCurrent() {
        return context.equals(Vertx.currentContext()) && Context.isOnEventLoopThread();
    }

    /** Queues a task. After the end of Vert.x it runs at once, so that a cancel still releases its lock. */
    void later(Runnable task) {
        try {
            context.runOnContext(nothing -> task.run());
        } catch (RejectedExecutionException closed) {
            task.run();
        }
    }
}
