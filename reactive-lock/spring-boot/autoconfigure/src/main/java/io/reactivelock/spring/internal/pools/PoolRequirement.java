package io.reactivelock.spring.internal.pools;

import io.reactivelock.fencing.FencingGuardException;
import java.util.function.BiFunction;
import reactor.core.publisher.Mono;

/**
 * Applies {@code reactive-lock.fencing.required} to every pool, because a locked method could use any of them.
 *
 * @param toleratesOtherProducts whether a database without a guard, such as H2 in a test, is acceptable
 */
record PoolRequirement(boolean isRequired, boolean toleratesOtherProducts) {
    static final String PROPERTY = "reactive-lock.fencing.required";

    private static final String ACTION =
            "Fix the cause. If no locked code writes through this pool, name it in reactive-lock.fencing.exclude.";

    /**
     * Throws if a pool violates the requirement.
     *
     * @param failure creates the exception from the problem and the fix
     */
    void check(String pool, ProbeResult found, BiFunction<String, String, RuntimeException> failure) {
        if (isViolatedBy(found)) {
            throw failure.apply(violation(pool, found.state()), ACTION);
        }
    }

    boolean isViolatedBy(ProbeResult found) {
        PoolState state = found.state();
        return isRequired
                && !found.rejectsWrites()
                && !state.isHarmless()
                && !state.isReplica()
                && !(state == PoolState.OTHER_PRODUCT && toleratesOtherProducts);
    }

    /** Denies a lock holder an unfenced connection. Each checkout is checked, because a replica can be promoted. */
    Mono<Void> checkAtCheckout(String pool, ProbeResult found) {
        return Mono.fromRunnable(() -> check(
                pool,
                found,
                (problem, action) ->
                        new FencingGuardException(FencingGuardException.Kind.PERMANENT, problem + " " + action, null)));
    }

    static String violation(String pool, PoolState state) {
        return PROPERTY + " is true, but the pool '" + pool + "' is not fenced: " + state.explanation() + ".";
    }
}
