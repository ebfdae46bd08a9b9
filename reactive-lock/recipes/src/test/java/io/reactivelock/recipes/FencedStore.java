package io.reactivelock.recipes;

import io.reactivelock.FencingToken;
import java.util.ArrayList;
import java.util.List;

/** The guard of a simulation. Like the real guard, it refuses an equal token from another holder. */
final class FencedStore {
    final List<FencingToken> accepted = new ArrayList<>();
    int refused;

    boolean write(FencingToken token) {
        FencingToken last = accepted.isEmpty() ? null : accepted.get(accepted.size() - 1);
        if (last != null && last.value() >= token.value() && !last.equals(token)) {
            refused++;
            return false;
        }
        accepted.add(token);
        return true;
    }
}
