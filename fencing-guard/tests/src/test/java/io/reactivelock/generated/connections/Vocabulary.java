package io.reactivelock.generated.connections;

import io.reactivelock.generated.connections.Sequence.Step;
import java.util.ArrayList;
import java.util.List;

/**
 * The calls and setups of one driver.
 *
 * @param setups the plainest comes first
 * @param advancesLazily whether the first statement of a lease advances its fence
 */
record Vocabulary<S extends Side>(List<Call<S>> calls, List<Setup<S>> setups, boolean advancesLazily) {
    /** Among the names of a sequence, this one marks the moment at which the program takes its lock. */
    static final String LOCK = "take the lock";

    /** This one lets the next holder advance during the call before it, if that call pauses, or else after it. */
    static final String TAKEOVER = "the next holder advances";

    /** Returns a sequence on one connection of the plainest setup. */
    Sequence<S> sequence(List<String> names) {
        List<Step<S>> steps = new ArrayList<>();
        int lock = 0;
        int takeover = 0;
        for (String name : names) {
            switch (name) {
                case LOCK -> lock = steps.size();
                case TAKEOVER -> takeover = steps.size();
                default -> steps.add(new Step<>(0, call(name)));
            }
        }
        return new Sequence<>(setups.get(0), advancesLazily, lock, takeover, steps);
    }

    Call<S> call(String name) {
        return calls.stream()
                .filter(call -> call.name().equals(name))
                .findFirst()
                .orElseThrow(() -> new IllegalArgumentException("the vocabulary has no call " + name));
    }
}
