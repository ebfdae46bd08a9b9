package io.reactivelock.fencing.internal.turns;

import io.reactivelock.FencingToken;
import io.reactivelock.Lease;
import io.reactivelock.fencing.FencingGuardException;
import io.reactivelock.shared.internal.KnownTokens;

/**
 * Records the leases under which a write seemed to run in auto-commit, but joined a transaction that an earlier
 * borrower had left open, and was rolled back with it. The locked call then fails instead of the connection's close,
 * whose error could be ignored, or could replace the work's own error. (E5)
 */
public final class RolledBackWrites {
    private static final Object FACT = new Object();

    private RolledBackWrites() {}

    public static void record(FencingToken token) {
        KnownTokens.addFact(token, FACT);
    }

    /** Throws if a write under this lease was rolled back. */
    public static void requireNone(Lease lease) {
        if (KnownTokens.factsOf(lease.token()).contains(FACT)) {
            throw new FencingGuardException(
                    FencingGuardException.Kind.PERMANENT,
                    "lock '" + FencingGuardException.excerpt(lease.name()) + "': a write was rolled back, because the"
                            + " pool handed out a connection with an open transaction; other writes may have committed;"
                            + " commit or roll back before you close a connection",
                    null);
        }
    }
}
