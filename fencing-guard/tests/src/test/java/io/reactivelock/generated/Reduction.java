package io.reactivelock.generated;

import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import java.util.function.Predicate;

/** The search for a small input that keeps a fault. */
public final class Reduction {
    private Reduction() {}

    /** Takes the first simpler input that still fails, until there is none. */
    public static <T> T simplest(T failing, Function<T, List<T>> simpler, Predicate<T> fails) {
        Optional<T> next = simpler.apply(failing).stream().filter(fails).findFirst();
        return next.map(input -> simplest(input, simpler, fails)).orElse(failing);
    }
}
