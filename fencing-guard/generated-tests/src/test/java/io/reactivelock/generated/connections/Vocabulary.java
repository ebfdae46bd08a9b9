package io.reactivelock.generated.connections;

import java.util.List;

/**
 * The calls and setups of one driver.
 *
 * @param setups the plainest comes first
 * @param advancesLazily whether the first statement of a lease advances its fence
 */
record Vocabulary<S extends Side>(List<Call<S>> calls, List<Setup<S>> setups, boolean advancesLazily) {
    Call<S> call(String name) {
        return calls.stream()
                .filter(call -> call.name().equals(name))
                .findFirst()
                .orElseThrow(() -> new IllegalArgumentException("the vocabulary has no call " + name));
    }
}
