package io.reactivelock.fencing.internal;

import io.reactivelock.FencingToken;
import io.reactivelock.Lease;
import java.lang.ref.WeakReference;
import java.time.Duration;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import reactor.util.context.ContextView;

/**
 * Finds how much time a token's lease has left. The guard needs this for idle timeouts, and before it terminates
 * another session. Reactor callers have their leases in the Context, and the Vert.x guard supplies its own lookup. Any
 * thread may call it.
 */
@FunctionalInterface
public interface LeaseLookup {
    /** The leases in the subscriber's Context. */
    LeaseLookup IN_CONTEXT = (context, token) -> {
        String lock = token.lock();
        return (lock == null ? Lease.current(context) : Lease.current(context, lock))
                .filter(lease -> lease.token().holder().equals(token.holder()))
                .map(lease -> weakly(lease, Lease::remaining))
                .orElse(null);
    };

    /** Returns a supplier of the lease's remaining time, or null if the lease is unknown. */
    @Nullable
    Supplier<Duration> remaining(ContextView context, FencingToken token);

    /**
     * Returns a supplier that references the lease weakly, so that an abandoned lease is collected and stops renewing.
     * The supplier then returns zero. (C9)
     */
    static <L> Supplier<Duration> weakly(L lease, Function<L, Duration> remaining) {
        WeakReference<L> reference = new WeakReference<>(lease);
        return () -> {
            L held = reference.get();
            return held == null ? Duration.ZERO : remaining.apply(held);
        };
    }
}
