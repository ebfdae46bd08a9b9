package io.reactivelock.shared.internal.framework;

import reactor.util.context.Context;
import reactor.util.context.ContextView;

/**
 * Marks the acquire with which an adapter implements its own {@code withLock}. A framework's client then gives the lock
 * to the caller's transaction, and emits a nested lease. (A23)
 */
public final class ScopedAcquire {
    private ScopedAcquire() {}

    public static Context mark(Context context) {
        return context.put(ScopedAcquire.class, true);
    }

    public static Context unmark(Context context) {
        return context.delete(ScopedAcquire.class);
    }

    public static boolean isMarked(ContextView context) {
        return context.hasKey(ScopedAcquire.class);
    }
}
