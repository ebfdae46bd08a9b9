package io.reactivelock.sql.internal;

import reactor.core.publisher.Mono;
import reactor.core.publisher.Sinks;
import reactor.util.context.Context;

/** A connection of any driver from a {@link ConnectionTemplate}, which one subscription uses sequentially. */
public abstract class Borrowed {
    private final Sinks.Empty<Void> cancellation = Sinks.unsafe().empty();
    private volatile boolean cancelled;
    private volatile boolean unusable;

    /** Makes the lender close the connection, so that the pool replaces it. (G10) */
    public final void markUnusable() {
        unusable = true;
    }

    public boolean isUnusable() {
        return unusable;
    }

    public final boolean isCancelled() {
        return cancelled;
    }

    /** Fails when the borrower cancels, and has no other signal. */
    public final Mono<Void> cancellation() {
        return cancellation.asMono();
    }

    /** Cancels the work and signals an error when the borrower cancels. */
    public final <T> Mono<T> unlessCancelled(Mono<T> work) {
        return Mono.firstWithSignal(cancellation().then(Mono.<T>empty()), work);
    }

    /** Marks the connection as unusable, and returns the error for a transaction that it arrived with. (E5) */
    public final ForeignTransactionException foreignTransaction() {
        markUnusable();
        return new ForeignTransactionException();
    }

    final void cancel() {
        cancelled = true;
        cancellation.tryEmitError(new Cancelled());
    }

    /** Returns the connection to its pool, or closes it if it is unusable, and then runs the callback. */
    protected abstract void release(Context context, Runnable then);

    /** The signal that the borrower has cancelled. It never reaches a subscriber. */
    static final class Cancelled extends RuntimeException {
        private static final long serialVersionUID = 1L;

        Cancelled() {
            super("cancelled", null, false, false);
        }
    }
}
