package io.reactivelock.spring.internal.aop;

import io.reactivelock.Lease;
import io.reactivelock.fencing.FencingGuard;
import io.reactivelock.fencing.internal.AdvanceRegistry;
import io.reactivelock.fencing.r2dbc.R2dbcFencingGuard;
import io.reactivelock.spring.internal.OptionalClasses;
import reactor.core.publisher.Mono;

/**
 * Shows the R2DBC pools a lease whose guard is for another store, such as Redis. They see only the leases that an SQL
 * guard has marked, and would neither check nor reject its writes. Requires the guard's module. (E23)
 */
public final class PoolVisibility {
    private static final boolean HAS_R2DBC = OptionalClasses.has("io.reactivelock.fencing.r2dbc.R2dbcFencingGuard");

    private PoolVisibility() {}

    static boolean isNeededFor(FencingGuard guard) {
        return HAS_R2DBC && !(guard instanceof R2dbcFencingGuard);
    }

    /** Marks the lease, unless its guard does that. Each pool then advances its own fence, or rejects writes. */
    public static Mono<Void> mark(FencingGuard guard, Lease lease) {
        return Mono.deferContextual(context -> {
            if (isNeededFor(guard)) {
                AdvanceRegistry.noteFencedWithoutAdvance(lease.token(), guard.options(), context);
            }
            return Mono.empty();
        });
    }
}
