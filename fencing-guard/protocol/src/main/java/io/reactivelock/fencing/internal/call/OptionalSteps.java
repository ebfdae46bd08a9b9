package io.reactivelock.fencing.internal.call;

import java.util.function.Supplier;
import reactor.core.publisher.Mono;

/**
 * Chains steps that are usually {@code Mono.empty()}, without the operator and subscriber that {@code Mono.then} would
 * allocate for each. Fenced connections use it on the path of every statement.
 */
public final class OptionalSteps {
    private OptionalSteps() {}

    /** Returns whether a step is the {@code Mono.empty()} singleton. Any other step must be subscribed to. */
    public static boolean isNothing(Mono<Void> step) {
        return step == Mono.<Void>empty();
    }

    /**
     * Like {@code first.then(Mono.defer(next))}, but calls {@code next} at once if {@code first} is the
     * {@code Mono.empty()} singleton. Therefore call it only during a subscription.
     */
    public static <T> Mono<T> then(Mono<Void> first, Supplier<Mono<T>> next) {
        return isNothing(first) ? next.get() : first.then(Mono.defer(next));
    }
}
