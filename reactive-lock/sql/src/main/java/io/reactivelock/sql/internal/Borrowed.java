package io.reactivelock.sql.internal;

import reactor.core.publisher.Mono;
import reactor.core.publisher.Sinks;
import reactor.util.context.Context;

/**
 * The state of one checkout from a {@link ConnectionTemplate}: whether the subscriber has cancelled, and whether the
 * connection may return to its pool. A subclass adds the connection itself.
 *
 * <p>One subscription uses the connection sequentially, but the cancellation can come from any thread.
 */
public abstract class Borrowed {
    private final Sinks.Empty<Void> cancellation = Sinks.unsafe().empty();
    private volatile boolean cancelled;
    private volatile boolean unusable;
    private volatile boolean hasForeignTransaction;

    /** Makes {@link #release} close the physical connection, so that the pool replaces it. (G10) */
    public final void markUnusable() {
        unusable = true;
    }

    public boolean isUnusable() {
        return unusable;
    }

    public final boolean isCancelled() {
        return cancelled;
    }

    /** Returns a {@code Mono} that fails when the subscriber cancels, and otherwise never terminates. */
    public final Mono<Void> cancellation() {
        return cancellation.asMono();
    }

    /** Runs work that is safe to abandon. If the subscriber cancels, the work is cancelled and the result fails. */
    public final <T> Mono<T> unlessCancelled(Mono<T> work) {
        return Mono.firstWithSignal(cancellation().then(Mono.<T>empty()), work);
    }

    /**
     * Warns, marks the connection as unusable, and returns the error for a transaction that an earlier borrower left
     * open. The caller must have detected that transaction. (E5)
     */
    public final ForeignTransactionException foreignTransaction() {
        if (!hasForeignTransaction) {
            hasForeignTransaction = true;
            ForeignTransactions.warnOfRollback();
        }
        markUnusable();
        return new ForeignTransactionException();
    }

    final void cancel() {
        cancelled = true;
        cancellation.tryEmitError(new Cancelled());
    }

    /** Returns the connection to its pool, or closes it if it is unusable, and then runs the callback. */
    protected abstract void release(Context context, Runnable then);

    /** The error of {@link #cancellation()}. It unwinds the work, and never reaches the subscriber. */
    static final class Cancelled extends RuntimeException {
        private static final long serialVersionUID = 1L;

        Cancelled() {
            super("cancelled", null, false, false);
        }
    }
}
