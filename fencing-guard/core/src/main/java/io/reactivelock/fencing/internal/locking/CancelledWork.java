package io.reactivelock.fencing.internal.locking;

import io.reactivelock.FencingToken;
import io.reactivelock.Lease;
import io.reactivelock.shared.internal.tokens.KnownTokens;
import io.reactivelock.shared.internal.tokens.TokenState;

/**
 * Records the leases whose work its subscriber has cancelled, as when an HTTP client disconnects. Such work can leave a
 * statement or a transaction behind without any mistake of the application, so a guard does not warn of it. (C5)
 */
public final class CancelledWork {
    private CancelledWork() {}

    /** Ignores a cancellation that a lost lease has caused, and a nested call, whose token stays in use. */
    public static void record(Lease lease) {
        if (lease.isValid() && !lease.isReentry()) {
            KnownTokens.track(lease.token()).isCancelled = true;
        }
    }

    public static boolean isRecorded(FencingToken token) {
        TokenState state = KnownTokens.find(token);
        return state != null && state.isCancelled;
    }
}
