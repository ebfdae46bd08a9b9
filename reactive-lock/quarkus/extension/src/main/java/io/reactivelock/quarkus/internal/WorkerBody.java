package io.reactivelock.quarkus.internal;

import io.reactivelock.sql.internal.RetryingExecutor;
import io.smallrye.mutiny.Uni;
import io.smallrye.mutiny.infrastructure.Infrastructure;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Supplier;

/**
 * Calls a method that returns a {@code Uni} on a thread that may block, as its caller's could. The lock is granted on
 * an event loop or on a thread of the client. Each subscription has its own instance.
 */
final class WorkerBody {
    private static final Executor UNBOUNDED =
            RetryingExecutor.cached(task -> RetryingExecutor.newThread("reactive-lock-worker", task), 10);

    private final AtomicBoolean isClaimed = new AtomicBoolean();
    private final CompletableFuture<Void> returned = new CompletableFuture<>();

    /** Calls the method at the subscription, unless the call has been cancelled by then. */
    Uni<?> call(Supplier<Uni<?>> method) {
        return Uni.createFrom()
                .<Object>deferred(() -> {
                    try {
                        return isClaimed.getAndSet(true) ? Uni.createFrom().nothing() : method.get();
                    } finally {
                        returned.complete(null);
                    }
                })
                .runSubscriptionOn(WorkerBody::execute);
    }

    /** Delays a cancellation until the method has returned, so that it does not continue without its lock. */
    Uni<Object> around(Uni<Object> locked) {
        return locked.onCancellation()
                .call(() -> isClaimed.getAndSet(true)
                        ? Uni.createFrom().completionStage(returned)
                        : Uni.createFrom().voidItem());
    }

    /**
     * Quarkus's workers inherit the event loop's context. A caller that has left the event loop is waiting for the
     * result, and many such callers could occupy all threads of a bounded pool.
     */
    private static void execute(Runnable task) {
        (Infrastructure.canCallerThreadBeBlocked() ? UNBOUNDED : Infrastructure.getDefaultWorkerPool()).execute(task);
    }
}
