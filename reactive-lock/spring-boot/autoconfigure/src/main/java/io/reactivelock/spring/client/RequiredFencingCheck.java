package io.reactivelock.spring.client;

import io.reactivelock.fencing.FencingGuardException;
import io.reactivelock.spring.internal.FencingPolicy;
import io.reactivelock.spring.internal.StartupException;
import io.reactivelock.spring.internal.pools.PoolFence;
import io.reactivelock.spring.internal.pools.PoolReport;
import io.reactivelock.spring.internal.pools.PoolState;
import org.springframework.beans.factory.BeanFactory;
import reactor.core.publisher.Mono;

/** Applies {@code reactive-lock.fencing.required} to every pool, because a locked method could use any of them. */
final class RequiredFencingCheck {
    private static final String ACTION =
            "Fix the cause. If no locked code writes through this pool, name it in reactive-lock.fencing.exclude.";

    private final boolean isRequired;
    private final boolean toleratesMissingGuard;
    private volatile boolean hasStarted;

    RequiredFencingCheck(BeanFactory beans) {
        this.isRequired = FencingPolicy.isRequired(beans);
        this.toleratesMissingGuard = FencingPolicy.toleratesMissingGuard(beans);
    }

    /** Fails startup if a pool is known to be unfenced. */
    void checkAtStartup(PoolReport pools) {
        hasStarted = true;
        for (PoolReport.Line pool : pools.lines()) {
            if (isRequired && isUnfenced(pool.state())) {
                throw new StartupException(violation(pool.name(), pool.state()), ACTION);
            }
        }
    }

    /**
     * Checks a pool that startup did not reach, before locked code uses it. During startup it only runs the query, so
     * that an unreachable pool is checked again later.
     *
     * @param query updates the pool's state
     */
    Mono<Void> checkAtFirstUse(PoolFence pool, Mono<Void> query) {
        if (!isRequired) {
            return Mono.empty();
        }
        return query.then(Mono.fromRunnable(() -> {
            PoolState state = pool.state();
            if (hasStarted && isUnfenced(state)) {
                throw new FencingGuardException(
                        FencingGuardException.Kind.PERMANENT, violation(pool.name(), state) + " " + ACTION, null);
            }
        }));
    }

    private boolean isUnfenced(PoolState state) {
        return !state.isHarmless()
                && !state.isReplica()
                && !(state == PoolState.OTHER_PRODUCT && toleratesMissingGuard);
    }

    private static String violation(String pool, PoolState state) {
        return FencingPolicy.violation("the pool '" + pool + "'", state.explanation());
    }
}
