package io.reactivelock.shared.internal.tokens;

import io.reactivelock.FencingToken;
import io.reactivelock.Permits;
import io.reactivelock.shared.internal.Shares;
import java.lang.ref.Reference;
import java.lang.ref.ReferenceQueue;
import java.lang.ref.WeakReference;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * All that this process knows about a token. A guard's call often has nothing but the token, which is a record and
 * cannot refer to its lease, so one weak table leads from tokens to their state. Thread-safe; a look-up takes no lock.
 * (E23)
 *
 * <p>Each equal token finds the state, as after a trip through JSON. The state ends with the lease's own token object,
 * and not with a copy, because the writes under a fenced lease would go unchecked without it.
 */
public final class KnownTokens {
    private static final Map<FencingToken, Entry> TABLE = new ConcurrentHashMap<>();
    private static final ReferenceQueue<FencingToken> COLLECTED = new ReferenceQueue<>();
    private static final Permits READER = new Permits(1, Shares.TOTAL);

    private static volatile boolean notesGrants;

    private KnownTokens() {}

    /** Stays in the table until the token object to which it refers is collected. */
    private static final class Entry extends WeakReference<FencingToken> {
        /** A copy, so that the table does not keep the token object reachable. */
        final FencingToken key;

        final TokenState state;

        /** Whether the token object is known to last as long as the lease. */
        final boolean isGranted;

        Entry(FencingToken token, TokenState state, boolean isGranted) {
            super(token, COLLECTED);
            this.key = new FencingToken(token.value(), token.holder(), token.lock());
            this.state = state;
            this.isGranted = isGranted;
        }
    }

    private static @Nullable Entry lookUp(FencingToken token) {
        forgetCollected();
        Entry entry = TABLE.get(token);
        return entry == null || entry.refersTo(null) ? null : entry;
    }

    /** Returns a new entry, or the earlier entry of an equal token unless that is about to leave the table. */
    private static Entry insert(FencingToken token, boolean isGranted) {
        forgetCollected();
        Entry entry = new Entry(token, new TokenState(), isGranted);
        return TABLE.merge(entry.key, entry, (earlier, fresh) -> earlier.refersTo(null) ? fresh : earlier);
    }

    private static void forgetCollected() {
        for (Reference<?> gone = COLLECTED.poll(); gone instanceof Entry entry; gone = COLLECTED.poll()) {
            TABLE.remove(entry.key, entry);
        }
    }

    /** Starts to note the tokens of new leases. A process without an SQL guard does not pay for them. */
    public static void noteGrants() {
        notesGrants = true;
    }

    /** Notes the token object of a new lease. */
    public static void noteGrant(FencingToken token) {
        if (notesGrants) {
            insert(token, true);
        }
    }

    /** Notes the token object of a new lease that others can hold at the same time. */
    public static void noteSharedGrant(FencingToken token, Permits permits) {
        TokenState state = insert(token, true).state;
        state.isShared = true;
        state.isReadLock = permits.equals(READER);
    }

    /**
     * Lets the state of a token last as long as a lease's token object. {@link #noteGrant} sees neither the leases of a
     * user's own client, nor those that are older than the first SQL guard.
     */
    public static void keepWith(FencingToken ofLease) {
        FencingToken own = outermost(ofLease);
        for (Entry entry = entryOf(own); !entry.isGranted && !entry.refersTo(own); entry = entryOf(own)) {
            if (TABLE.replace(entry.key, entry, new Entry(own, entry.state, false))) {
                return;
            }
        }
    }

    /** Returns the state of a token, or null if nothing is known about it. */
    public static @Nullable TokenState find(FencingToken token) {
        Entry entry = lookUp(token);
        return entry == null ? null : entry.state;
    }

    /** Returns the state of a token that is presented for a resource, which only counts if it is the token's lock. */
    public static @Nullable TokenState find(String resource, FencingToken token) {
        return find(token.lock() == null ? new FencingToken(token.value(), token.holder(), resource) : token);
    }

    /** Returns whether a guard checks the writes under a token's lease. */
    public static boolean isFenced(FencingToken token) {
        TokenState state = find(token);
        return state != null && !state.advances().isEmpty();
    }

    /** Returns the tokens whose advance a crash can have lost. It reads the whole table, so only an error may ask. */
    public static Stream<FencingToken> unflushed() {
        return TABLE.values().stream()
                .filter(entry -> !entry.refersTo(null) && entry.state.hasAdvance(Advance::isUnflushed))
                .map(entry -> entry.key);
    }

    /** Returns the state of a token, and creates it if there is none. */
    public static TokenState track(FencingToken token) {
        return entryOf(token).state;
    }

    /** Returns whether a token belongs to some permits or a read lock, which others can hold at the same time. */
    public static boolean isShared(FencingToken token) {
        TokenState state = find(token);
        return state != null && state.isShared;
    }

    /** Returns the transaction that keeps a token's lock until it ends, or null. */
    public static TokenState.@Nullable Keeper keeperOf(FencingToken token) {
        TokenState state = find(token);
        return state == null ? null : state.keeper;
    }

    private static Entry entryOf(FencingToken token) {
        Entry known = lookUp(token);
        return known != null ? known : insert(outermost(token), false);
    }

    /** The token object of a re-entry ends before its outer lease. */
    private static FencingToken outermost(FencingToken token) {
        TurnState turn = KnownTurns.of(token);
        return turn != null && turn.token().equals(token) ? turn.token() : token;
    }
}
