package io.reactivelock.pgguard;

import io.reactivelock.FencingToken;
import io.reactivelock.Holder;
import io.reactivelock.fencing.internal.Leases;
import io.reactivelock.vertx.VertxLease;
import io.vertx.core.Future;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import reactor.util.context.ContextView;

/** The leases of the guard's running {@code withLock} calls. The guard has no other way to find a token's lease. */
final class HeldLeases implements Leases {
    private final Map<Holder, Supplier<Duration>> held = new ConcurrentHashMap<>();

    /** Registers the lease while the work runs. */
    <T> Future<T> during(VertxLease lease, Function<? super VertxLease, ? extends Future<T>> work) {
        Holder holder = lease.token().holder();
        Supplier<Duration> own = Leases.weakly(lease, VertxLease::remaining);
        held.putIfAbsent(holder, own); // a re-entry leaves the entry of its outer lease
        return Future.<T>future(begun -> work.apply(lease).onComplete(begun))
                .onComplete(done -> held.remove(holder, own));
    }

    /** Tells whether the guard's work runs under a lease with this token, which has then advanced. (A17) */
    boolean has(VertxLease lease) {
        return held.containsKey(lease.token().holder());
    }

    @Override
    public @Nullable Supplier<Duration> remaining(ContextView context, FencingToken token) {
        return held.get(token.holder());
    }
}
