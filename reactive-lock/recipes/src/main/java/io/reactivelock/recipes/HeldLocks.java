package io.reactivelock.recipes;

import io.reactivelock.FencingToken;
import io.reactivelock.Lease;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;

/**
 * The leases that a {@link MultiLock} holds while its work runs. Thread-safe.
 *
 * @param leases the lease of each lock, in the order of acquisition
 */
public record HeldLocks(List<Lease> leases) {
    /**
     * {@return the fencing token of each lock by lock name} A guard's {@code check} accepts this map.
     */
    public Map<String, FencingToken> tokens() {
        return leases.stream().collect(Collectors.toUnmodifiableMap(Lease::name, Lease::token));
    }
}
