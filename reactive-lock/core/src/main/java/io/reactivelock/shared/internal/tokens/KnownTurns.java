package io.reactivelock.shared.internal.tokens;

import io.reactivelock.FencingToken;
import io.reactivelock.Holder;
import io.reactivelock.Lease;
import io.reactivelock.shared.internal.WeakIdentityMap;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import reactor.util.context.Context;
import reactor.util.context.ContextView;

/**
 * Finds the nested lock call, or <i>turn</i>, to which a write belongs, so that a guard can make later turns wait for
 * that write, or reject it if it is late. A late write often has nothing but its token, so each turn has an equal token
 * with a {@link Holder} object of its own, which also survives {@code forAnyResource()}. A weak map leads from that
 * object to the turn. Thread-safe.
 */
public final class KnownTurns {
    private static final WeakIdentityMap<TurnState> BY_HOLDER = new WeakIdentityMap<>();
    private static final AtomicLong COMMITS = new AtomicLong();
    private static final Object BRANCH = new Object();

    private KnownTurns() {}

    /**
     * Creates a turn's token, and registers the turn for as long as the token's holder object is reachable. The turn
     * must not keep it reachable.
     */
    public static FencingToken newToken(TurnState turn) {
        FencingToken outer = turn.token();
        Holder own = new Holder(outer.holder().high(), outer.holder().low());
        BY_HOLDER.put(own, turn);
        return new FencingToken(outer.value(), own, outer.lock());
    }

    /**
     * Returns the turn whose lease has handed out a token, even if that turn has ended. Returns null for the token of
     * an outermost lease, and for a copy with another holder object, such as a deserialized one.
     */
    public static @Nullable TurnState of(FencingToken token) {
        return BY_HOLDER.isEmpty() ? null : BY_HOLDER.get(token.holder()); // most processes have no nested calls
    }

    /** Returns whether a token belongs to a nested call, which shares the lease of an outer call. */
    public static boolean isNestedCall(FencingToken token) {
        return of(token) != null;
    }

    /** Returns the innermost turn of each re-entered lock in a Context, even if that turn has ended. */
    @SuppressWarnings("MixedMutabilityReturnType") // callers only read
    public static List<TurnState> in(ContextView context) {
        if (!context.hasKey(TurnState.class)) {
            return List.of();
        }
        List<TurnState> turns = new ArrayList<>(1);
        context.forEach((key, value) -> {
            TurnState turn = value instanceof Lease lease && lease.isReentry() ? of(lease.token()) : null;
            if (turn != null && !turns.contains(turn)) {
                turns.add(turn);
            }
        });
        return turns;
    }

    /**
     * Returns the token's own turn, and the Context's turns that share its token. Inside a turn, a caller can also
     * present the outer lease's token, or a copy.
     */
    public static List<TurnState> of(FencingToken token, ContextView context) {
        TurnState own = of(token);
        List<TurnState> around = in(context);
        if (around.isEmpty()) {
            return own == null ? List.of() : List.of(own);
        }
        Stream<TurnState> others = around.stream()
                .filter(turn ->
                        !turn.equals(own) && turn.token().forAnyResource().equals(token.forAnyResource()));
        return Stream.concat(others, Stream.ofNullable(own)).toList();
    }

    /**
     * Names the branch that makes a nested call: a thread of blocking code, or the context of a framework's
     * transaction. Calls of one branch count as sequential, unless one has to queue behind another. A call without a
     * branch may be parallel to any other.
     */
    public static Context inBranch(Context context, Object branch) {
        return context.put(BRANCH, branch);
    }

    /** Returns the branch that {@link #inBranch} has named, or null if there is none. */
    public static @Nullable Object branchOf(ContextView context) {
        return context.getOrDefault(BRANCH, null);
    }

    /**
     * Returns the current value of a logical clock that advances whenever any turn in this process records a commit.
     * A guard reads it before a transaction's snapshot, to tell later whether the snapshot may lack a turn's commit.
     */
    public static long moment() {
        return COMMITS.get();
    }

    /** Advances the clock, and returns the moment of a new commit, which is after each earlier {@link #moment}. */
    public static long nextMoment() {
        return COMMITS.incrementAndGet();
    }
}
