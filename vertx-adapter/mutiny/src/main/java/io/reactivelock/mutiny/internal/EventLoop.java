package io.reactivelock.mutiny.internal;

import io.vertx.core.Context;
import io.vertx.core.Vertx;
import java.lang.reflect.Method;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.concurrent.RejectedExecutionException;
import org.jspecify.annotations.Nullable;

/** A context of an event loop of Vert.x 4 or 5. No other class of this module needs Vert.x. */
record EventLoop(Context context) {
    private static final @Nullable Method LOCALS = localsOfVertx4();

    /** Ignores a worker's context. Its tasks run in turn, so a result would queue behind the task that awaits it. */
    static @Nullable EventLoop current() {
        Context context = Vertx.currentContext();
        return context != null && context.isEventLoopContext() ? new EventLoop(context) : null;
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

    /** Returns the values of the context's local data, where Hibernate Reactive 3 keeps its sessions. */
    Collection<?> locals() {
        try {
            return LOCALS == null ? List.of() : ((Map<?, ?>) LOCALS.invoke(context)).values();
        } catch (ReflectiveOperationException e) {
            throw new IllegalStateException("cannot read the local data of the Vert.x context", e);
        }
    }

    private static @Nullable Method localsOfVertx4() {
        try {
            return Class.forName("io.vertx.core.impl.ContextInternal").getMethod("localContextData");
        } catch (ReflectiveOperationException vertx5) {
            return null;
        }
    }
}
