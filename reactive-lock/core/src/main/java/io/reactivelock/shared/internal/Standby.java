package io.reactivelock.shared.internal;

import reactor.util.context.Context;
import reactor.util.context.ContextView;

/** Marks the acquires of an election's candidate, which waits by design and is not reported as a waiter. (I13) */
public final class Standby {
    private Standby() {}

    /** Returns the context for a candidate. It names the lock, because the leader's work inherits the context. */
    public static ContextView on(String lock) {
        return Context.of(Standby.class, lock);
    }

    public static boolean isOn(String lock, ContextView context) {
        return lock.equals(context.getOrDefault(Standby.class, ""));
    }
}
