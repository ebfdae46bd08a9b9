package io.reactivelock.chaos.fault;

import java.time.Duration;
import java.util.Set;
import java.util.function.Function;
import java.util.random.RandomGenerator;
import reactor.core.publisher.Mono;

/** A fault that a function injects. */
record FunctionFault(String kind, Set<RelaxedGuarantee> relaxed, Function<RandomGenerator, Mono<Void>> act)
        implements Fault {
    /** A fault that takes longer than this is broken. */
    private static final Duration BOUND = Duration.ofSeconds(60);

    static Fault of(String kind, Function<RandomGenerator, Mono<Void>> act) {
        return new FunctionFault(kind, Set.of(), act);
    }

    static Fault of(String kind, Set<RelaxedGuarantee> relaxed, Function<RandomGenerator, Mono<Void>> act) {
        return new FunctionFault(kind, relaxed, act);
    }

    @Override
    public Mono<Void> inject(RandomGenerator random) {
        return Mono.defer(() -> act.apply(random))
                .timeout(BOUND, Mono.error(() -> new IllegalStateException(kind + " took more than " + BOUND)));
    }

    @Override
    public String toString() {
        return kind;
    }

    /** Applies the harm for a time. Heals after any outcome, even if the harm may not have been applied. */
    static Mono<Void> during(Duration time, Mono<?> harm, Mono<?> heal) {
        return Mono.usingWhen(
                Mono.just(time), span -> harm.then(Mono.delay(span)).then(), span -> heal);
    }

    /** Returns a random time between the bounds, inclusive. */
    static Duration between(RandomGenerator random, long minMillis, long maxMillis) {
        return Duration.ofMillis(random.nextLong(minMillis, maxMillis + 1));
    }
}
