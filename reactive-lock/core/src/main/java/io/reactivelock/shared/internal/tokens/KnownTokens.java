package io.reactivelock.shared.internal.tokens;

import io.reactivelock.FencingToken;
import io.reactivelock.Holder;
import io.reactivelock.Permits;
import io.reactivelock.shared.internal.Shares;
import java.lang.ref.Reference;
import java.lang.ref.ReferenceQueue;
import java.lang.ref.WeakReference;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * All that this process knows about a token. A guard's call often has nothing but the token, which is a record and
 * cannot refer to its lease, so one weak table leads from tokens to their state. Thread-safe; a look-up takes no lock.
 * (A19, E23)
 *
 * <pre>
 * the entry of  is found by                                        has                  ends with
 * ------------  -------------------------------------------------  -------------------  ---------------------------
 * a lease       each equal token, as after a trip through JSON     a TokenState         the lease's token object
 * a turn        its own Holder object, also in forAnyResource()    the turn             that Holder object
 * </pre>
 *
 * <p>The writes under a fenced lease would go unchecked without its state, so that must not end with a copy of its token.
 */
public final class KnownTokens {
    private static final Map<Key, Entry> TABLE = new ConcurrentHashMap<>();
    private static final ReferenceQueue<Object> COLLECTED = new ReferenceQueue<>();

    /** The number of entries of turns. A process without re-entries skips the look-up. */
    private static final AtomicInteger TURNS = new AtomicInteger();

    private static final Permits READER = new Permits(1, Shares.TOTAL);

    private static volatile boolean notesGrants;

    private KnownTokens() {}

    /** Compares tokens by value, and holders by identity. */
    private abstract static class Key {
        private final int hash;

        Key(Object subject) {
            hash = subject instanceof Holder ? System.identityHashCode(subject) : subject.hashCode();
        }

        abstract @Nullable Object subject();

        @Override
        public final boolean equals(@Nullable Object other) {
            return this == other || (other instanceof Key key && matches(subject(), key.subject()));
        }

        private static boolean matches(@Nullable Object one, @Nullable Object other) {
            return one instanceof FencingToken token ? token.equals(other) : one != null && one == other;
        }

        @Override
        public final int hashCode() {
            return hash;
        }
    }

    private static final class Search extends Key {
        private final Object subject;

        Search(Object subject) {
            super(subject);
            this.subject = subject;
        }

        @Override
        Object subject() {
            return subject;
        }
    }

    /** Its monitor guards the changes of its anchor. */
    private static final class Entry extends Key {
        final @Nullable TurnState turn;
        final TokenState state = new TokenState();

        /** Whether the subject is known to last as long as the lease. */
        final boolean isGranted;

        volatile Anchor anchor;

        Entry(Object subject, @Nullable TurnState turn, boolean isGranted) {
            super(subject);
            this.turn = turn;
            this.isGranted = isGranted;
            this.anchor = new Anchor(subject, this);
        }

        @Override
        @Nullable
        Object subject() {
            Object subject = anchor.get();
            return subject != null ? subject : anchor.get(); // the entry may have moved meanwhile
        }

        /** Returns false if the former subject was collected, because another entry may have replaced this one. */
        synchronized boolean moveTo(FencingToken own) {
            Object former = anchor.get();
            try {
                if (former != null && !anchor.refersTo(own)) {
                    anchor = new Anchor(own, this);
                }
                return former != null;
            } finally {
                Reference.reachabilityFence(former);
            }
        }
    }

    private static final class Anchor extends WeakReference<Object> {
        final Entry entry;

        Anchor(Object subject, Entry entry) {
            super(subject, COLLECTED);
            this.entry = entry;
        }
    }

    private static @Nullable Entry lookUp(Object subject) {
        forgetCollected();
        return TABLE.get(new Search(subject));
    }

    /** Returns the argument, or the earlier entry of the same subject. */
    private static Entry insert(Entry entry) {
        forgetCollected();
        return Objects.requireNonNullElse(TABLE.putIfAbsent(entry, entry), entry);
    }

    private static void forgetCollected() {
        for (Reference<?> gone = COLLECTED.poll(); gone instanceof Anchor anchor; gone = COLLECTED.poll()) {
            Entry entry = anchor.entry;
            if (entry.subject() == null && TABLE.remove(entry) != null && entry.turn != null) {
                TURNS.decrementAndGet();
            }
        }
    }

    /** Starts to note the tokens of new leases. A process without an SQL guard does not pay for them. */
    public static void noteGrants() {
        notesGrants = true;
    }

    /** Notes the token object of a new lease. */
    public static void noteGrant(FencingToken token) {
        if (notesGrants) {
            insert(new Entry(token, null, true));
        }
    }

    /** Notes the token object of a new lease that others can hold at the same time. */
    public static void noteSharedGrant(FencingToken token, Permits permits) {
        TokenState state = insert(new Entry(token, null, true)).state;
        state.isShared = true;
        state.isReadLock = permits.equals(READER);
    }

    /**
     * Lets the state of a token last as long as a lease's token object. {@link #noteGrant} sees neither the leases of a
     * user's own client, nor those that are older than the first SQL guard.
     */
    public static void keepWith(FencingToken ofLease) {
        Entry entry = entryOf(ofLease);
        while (!entry.isGranted && !entry.moveTo(outermost(ofLease))) {
            entry = entryOf(ofLease);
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
                .filter(entry -> entry.state.hasAdvance(Advance::isUnflushed))
                .<FencingToken>mapMulti((entry, tokens) -> {
                    if (entry.subject() instanceof FencingToken token) {
                        tokens.accept(token);
                    }
                });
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
        return known != null ? known : insert(new Entry(outermost(token), null, false));
    }

    /** The token object of a re-entry ends before its outer lease. */
    private static FencingToken outermost(FencingToken token) {
        TurnState turn = turnOf(token.holder());
        return turn != null && turn.token().equals(token) ? turn.token() : token;
    }

    static void addTurn(Holder own, TurnState turn) {
        TURNS.incrementAndGet();
        insert(new Entry(own, turn, true));
    }

    static @Nullable TurnState turnOf(Holder holder) {
        Entry entry = TURNS.get() == 0 ? null : lookUp(holder);
        return entry == null ? null : entry.turn;
    }
}
