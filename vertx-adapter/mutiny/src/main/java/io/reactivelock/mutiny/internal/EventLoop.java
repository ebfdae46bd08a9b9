package io.reactivelock.mutiny.internal;

import io.vertx.core.Context;
import io.vertx.core.Vertx;
import java.util.Map;
import java.util.concurrent.RejectedExecutionException;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/** A context of an event loop of Vert.x 4 or 5. */
record EventLoop(Context context) {
    /** Ignores a worker's context. Its tasks run in turn, so a result would queue behind the task that awaits it. */
    static @Nullable EventLoop current() {
        Context context = Vertx.currentContext();
        return context != null && context.isEventLoopContext() ? new EventLoop(context) : null;
    }

    /** Returns a copy of the current context, without the local data whose keys pass the test. */
    static EventLoop copyOfCurrent(Predicate<Object> isLeftOut) {
        Context copy = VertxContexts.copy(Vertx.currentContext());
        for (Map<?, ?> data : VertxContexts.data(copy)) {
            data.keySet().stream().filter(isLeftOut).toList().forEach(data::remove);
        }
        return new EventLoop(copy);
    }

    /** Runs a task on this context, and at once if this thread is its event loop. */
    void now(Runnable task) {
        VertxContexts.emit(context, task);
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
