package io.reactivelock.shared.internal.tokens;

import io.reactivelock.FencingToken;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Set;
import java.util.WeakHashMap;

/**
 * Tells the guards of this process about the renewals of leases that have been held for long, so that they can keep
 * cleanup away from their fences. A guard thus needs neither a timer nor a record of each lease. Thread-safe. (E19)
 */
public final class LongLeases {
    /** Half of the shortest cleanup age. */
    public static final long MIN_HELD_NANOS = 30_000_000_000L;

    private static final Set<Listener> LISTENERS =
            Collections.synchronizedSet(Collections.newSetFromMap(new WeakHashMap<>()));

    private LongLeases() {}

    /** Receives renewals on the lock client's threads, and must not block. */
    public interface Listener {
        /**
         * Reports a renewal.
         *
         * @param previousNanos how long the lease had been held at its previous renewal
         * @param heldNanos how long it has been held now
         */
        void onRenewed(FencingToken token, long previousNanos, long heldNanos);
    }

    /** Registers a listener for as long as something else references it. */
    public static void addListener(Listener listener) {
        LISTENERS.add(listener);
    }

    public static void renewed(FencingToken token, long previousNanos, long heldNanos) {
        List<Listener> listeners = new ArrayList<>(LISTENERS);
        listeners.forEach(listener -> listener.onRenewed(token, previousNanos, heldNanos));
    }
}
