package io.reactivelock.fencing.internal.locking;

import io.reactivelock.FencingToken;
import io.reactivelock.Lease;
import io.reactivelock.fencing.FencingGuard;
import io.reactivelock.fencing.FencingGuardOptions;
import io.reactivelock.shared.internal.tokens.Advance;
import io.reactivelock.shared.internal.tokens.KnownTokens;
import io.reactivelock.shared.internal.tokens.KnownTurns;
import io.reactivelock.shared.internal.tokens.TokenState;
import io.reactivelock.shared.internal.tokens.TurnState;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;
import reactor.core.publisher.Mono;

/** A guard, as a lock sequence sees it. Thread-safe. */
public interface LockFence {
    /** A guard that has its own view for lock sequences. */
    interface Source {
        LockFence lockFence();
    }

    /** Returns the key of this guard's {@link Advance} records. */
    Object pool();

    FencingGuardOptions options();

    /** Advances the fences of the leases in a commit of their own, and records that. */
    Mono<Void> advance(List<Lease> leases);

    /** Leaves the advance of a lease to its first transaction. */
    default void markDue(Lease lease) {
        KnownTokens.keepWith(lease.token());
        KnownTokens.track(lease.token()).advanceIn(pool(), "", options());
    }

    /**
     * Returns whether a lease needs an advance before its work. A nested call repeats that of its outer lease only to
     * wait for a transaction that an earlier one has checked: otherwise it could wait for its own caller. (A17)
     */
    default boolean needsAdvance(Lease lease) {
        TokenState state = KnownTokens.find(lease.token());
        TurnState nestedCall = KnownTurns.of(lease.token());
        return state == null || !state.hasAdvancedIn(pool()) || (nestedCall != null && nestedCall.awaitsAdvance());
    }

    static LockFence of(FencingGuard guard) {
        return guard instanceof Source source ? source.lockFence() : new OfGuard(guard);
    }

    /** Returns the tokens of some leases by their names, in the order in which all callers lock their fences. */
    static SortedMap<String, FencingToken> tokensOf(List<Lease> leases) {
        SortedMap<String, FencingToken> tokens = new TreeMap<>();
        leases.forEach(lease -> tokens.put(lease.name(), lease.token()));
        return tokens;
    }

    /** Any guard, through its public methods. */
    record OfGuard(FencingGuard guard) implements LockFence {
        @Override
        public Object pool() {
            return guard.fence();
        }

        @Override
        public FencingGuardOptions options() {
            return guard.options();
        }

        @Override
        public Mono<Void> advance(List<Lease> leases) {
            Lease first = leases.getFirst();
            return (leases.size() == 1 ? guard.advance(first.name(), first.token()) : guard.advance(tokensOf(leases)))
                    .doOnSuccess(done -> leases.forEach(this::record));
        }

        private void record(Lease lease) {
            KnownTokens.keepWith(lease.token());
            Advance advance = KnownTokens.track(lease.token()).advanceIn(pool(), "", options());
            if (!KnownTokens.isShared(lease.token())) {
                advance.committed(true);
            }
        }
    }
}
