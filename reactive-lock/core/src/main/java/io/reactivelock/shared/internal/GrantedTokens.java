package io.reactivelock.shared.internal;

import io.reactivelock.FencingToken;
import java.lang.ref.WeakReference;
import java.util.Collections;
import java.util.Map;
import java.util.WeakHashMap;

/**
 * Finds the token object of a lease for an equal copy, as after a trip through JSON. A guard keeps its record of a
 * lease under a weak key, and only the lease's own object lives as long as the lease. Thread-safe. (E23)
 */
public final class GrantedTokens {
    private static final Map<FencingToken, WeakReference<FencingToken>> OWN =
            Collections.synchronizedMap(new WeakHashMap<>());

    private static volatile boolean isUsed;

    private GrantedTokens() {}

    /** Starts to note tokens. A process without such a guard does not pay for them. */
    public static void use() {
        isUsed = true;
    }

    /** Notes the token of a new lease. */
    public static void note(FencingToken token) {
        if (isUsed) {
            OWN.put(token, new WeakReference<>(token));
        }
    }

    /** Returns the equal token of a lease, or the argument if none is noted. */
    public static FencingToken own(FencingToken token) {
        TurnState turn = KnownTurns.of(token);
        if (turn != null) {
            return turn.token(); // the token object of a re-entry ends before its outer lease
        }
        WeakReference<FencingToken> known = OWN.get(token);
        FencingToken own = known == null ? null : known.get();
        return own == null ? token : own;
    }
}
