package io.reactivelock.chaos.fault;

import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.random.RandomGenerator;
import reactor.core.publisher.Mono;

/** Faults that step the wall clock of all Redis servers, and then restore it. */
final class ClockFaults {
    static final String FORWARD = "redis clock forward";
    static final String BACK = "redis clock back";

    private static final int MAX_STEP_MILLIS = 5_000;

    private ClockFaults() {}

    static List<Fault> of(ClockShim shim, ChaosTopology topology) {
        ExclusiveTarget exclusive = new ExclusiveTarget("the clock of Redis");
        // The nodes of a Cluster detect failures by the wall clock, so a step can cause a failover.
        Set<RelaxedGuarantee> relaxed = topology == ChaosTopology.CLUSTER
                ? Set.of(RelaxedGuarantee.STEADY_CLOCK, RelaxedGuarantee.DURABLE_GRANTS)
                : Set.of(RelaxedGuarantee.STEADY_CLOCK);
        return List.of(
                FunctionFault.of(FORWARD, relaxed, random -> exclusive.exclusively(step(shim, random, step(random)))),
                FunctionFault.of(
                        BACK,
                        relaxed,
                        random -> exclusive.exclusively(
                                step(shim, random, step(random).negated()))));
    }

    private static Mono<Void> step(ClockShim shim, RandomGenerator random, Duration step) {
        return FunctionFault.during(
                FunctionFault.between(random, 50, 900),
                RedisNodes.blocking(() -> shim.set(step)),
                RedisNodes.blocking(() -> shim.set(Duration.ZERO)));
    }

    private static Duration step(RandomGenerator random) {
        return FunctionFault.between(random, 200, MAX_STEP_MILLIS);
    }
}
