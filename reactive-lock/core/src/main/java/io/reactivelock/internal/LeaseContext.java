package io.reactivelock.internal;

import io.reactivelock.Lease;
import io.reactivelock.shared.internal.tokens.TurnState;
import java.util.Optional;
import reactor.util.context.Context;
import reactor.util.context.ContextView;

/** The keys of leases in the Reactor Context: one for the innermost lease, and one per lock name. */
public final class LeaseContext {
    private record Key(String name) {}

    private LeaseContext() {}

    /** Adds the lease as the innermost, and under its lock name. A mark spares other Contexts the search for turns. */
    public static Context put(Context context, Lease lease) {
        Context with = context.put(Lease.class, lease).put(new Key(lease.name()), lease);
        return lease.isReentry() ? with.put(TurnState.class, true) : with;
    }

    /** Removes the lease of one lock name. */
    static Context without(Context context, String name) {
        return context.delete(new Key(name));
    }

    /** Returns the innermost lease around the subscriber. */
    public static Optional<Lease> innermost(ContextView context) {
        return context.getOrEmpty(Lease.class);
    }

    /** Returns the lease of one lock name, even if locks are nested. */
    public static Optional<Lease> named(ContextView context, String name) {
        return context.getOrEmpty(new Key(name));
    }
}
