package io.reactivelock.chaos.fault;

import java.util.Set;
import java.util.random.RandomGenerator;
import reactor.core.publisher.Mono;

/** One kind of harm. Several faults may be active at the same time. Safe for use by several threads. */
public interface Fault {
    /** Returns the name under which the report counts this fault, such as "redis kill -9". */
    String kind();

    /** Returns the guarantees that histories need not keep while this fault is active. */
    Set<RelaxedGuarantee> relaxed();

    /**
     * Applies the harm and heals it, in bounded time.
     *
     * <p>Each subscription injects the fault anew, and a cancel heals it too. Signals arrive on any thread.
     *
     * @param random the source of the fault's random choices
     * @return a {@code Mono} that completes when the fault is healed, and fails if it could not be injected
     */
    Mono<Void> inject(RandomGenerator random);
}
