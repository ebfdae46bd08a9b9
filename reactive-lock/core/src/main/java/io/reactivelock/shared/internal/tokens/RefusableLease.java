package io.reactivelock.shared.internal.tokens;

import io.reactivelock.FencingToken;

/** A lease of the engine, which can be told that no work has begun under it. (D4, I11) */
public interface RefusableLease {
    /**
     * Lets the release free the lock at once. The minimum hold time prevents a second run of the work, but here it
     * would only shut out the next acquire, such as one for a higher token. A nested lease keeps the outer minimum.
     */
    void dropMinimumHold();

    /** Makes a failing {@code withLock} drop its minimum hold. For adapters, which have the token but not the lease. */
    static void markUnused(FencingToken token) {
        KnownTokens.track(token).isUnused = true;
    }

    static boolean isMarkedUnused(FencingToken token) {
        TokenState state = KnownTokens.find(token);
        return state != null && state.isUnused;
    }
}
