package io.reactivelock.fencing.internal;

import io.reactivelock.FencingToken;
import io.reactivelock.Lease;
import java.lang.ref.WeakReference;
import java.time.Duration;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import reactor.util.context.ContextView;

/** A guard's way to find the lease of a token. */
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

    /** Returns a reading of the time that the lease has left, or null if the lease is unknown. */
    @Nullable
    Supplier<Duration> remaining(ContextView context, FencingToken token);

    /** Reads through a weak reference, because an abandoned lease must stop its renewals. (C9) */
    static <L> Supplier<Duration> weakly(L lease, Function<L, Duration> remaining) {
        WeakReference<L> reference = new WeakReference<>(lease);
        return () -> {
            L held = reference.get();
            return held == null ? Duration.ZERO : remaining.apply(held);
        };
    }
}
