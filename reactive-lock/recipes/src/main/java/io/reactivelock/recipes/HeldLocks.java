package io.reactivelock.recipes;

import io.reactivelock.CheckReturnValue;
import io.reactivelock.FencingToken;
import io.reactivelock.Lease;
import io.reactivelock.LeaseLoss;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;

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

    /** {@return whether the holder may still assume that it holds all locks} Once false, it stays false. */
    public boolean isValid() {
        return leases.stream().allMatch(Lease::isValid);
    }

    /**
     * Signals the first loss of any lease, like {@link Lease#lost()}.
     *
     * @return the first loss, or empty when all leases are released
     */
    @CheckReturnValue
    public Mono<LeaseLoss> lost() {
        return Flux.merge(Flux.fromIterable(leases).map(Lease::lost), leases.size())
                .next();
    }
}
