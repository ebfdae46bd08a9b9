package io.reactivelock.recipes;

import io.reactivelock.FencingToken;
import io.reactivelock.Lease;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;

/** The leases that a {@link MultiLock} holds while its work runs. Thread-safe. */
public final class HeldLocks {
    private final List<Lease> leases;

    HeldLocks(List<Lease> leases) {
        this.leases = leases;
    }

    /** {@return the lease of each lock, in the order of acquisition} */
    public List<Lease> leases() {
        return leases;
    }

    /**
     * {@return the fencing token of each lock by lock name} A guard's {@code check} accepts this map.
     */
    public Map<String, FencingToken> tokens() {
        return leases.stream().collect(Collectors.toUnmodifiableMap(Lease::name, Lease::token));
    }
}
