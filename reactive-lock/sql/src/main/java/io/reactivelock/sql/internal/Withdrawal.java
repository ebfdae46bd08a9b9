package io.reactivelock.sql.internal;

import reactor.core.Disposable;
import reactor.core.Disposables;
import reactor.util.context.Context;
import reactor.util.context.ContextView;

/**
 * The signal that a call has ended while it was waiting for a connection. Its request can then leave the pool's queue,
 * which a hung database would otherwise fill without limit. Thread-safe. (G7)
 *
 * <p>The signal travels in the Context, because a cancellation would also reach the wrappers around the pool, which can
 * drop a connection that they are preparing. Each source decides whether it can leave its queue.
 */
public final class Withdrawal {
    private final Disposable.Composite listeners = Disposables.composite();

    /** Registers how a request leaves its queue, if its Context has a signal. Leaves at once if that has been sent. */
    public static void listen(ContextView context, Disposable leaveQueue) {
        Withdrawal withdrawal = context.getOrDefault(Withdrawal.class, null);
        if (withdrawal != null) {
            withdrawal.listeners.add(leaveQueue);
        }
    }

    /** Returns the Context for a request. */
    public Context putInto(Context context) {
        return context.put(Withdrawal.class, this);
    }

    /** Sends the signal. The request may then fail, never end, or still emit a connection, which must be released. */
    public void send() {
        listeners.dispose();
    }
}
