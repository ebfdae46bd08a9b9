package io.reactivelock.fencing.internal;

import io.reactivelock.FencingToken;
import io.reactivelock.Lease;
import io.reactivelock.fencing.FencingGuardOptions;
import io.reactivelock.shared.internal.GrantedTokens;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.WeakHashMap;
import org.jspecify.annotations.Nullable;
import reactor.util.context.ContextView;

/**
 * All that this process knows about the advances of tokens. An instance stands for one database. The table is static,
 * because work under one lease can write through any pool. Thread-safe. (E2, E23)
 *
 * <pre>
 * a token's record says       so that                                            without that fact
 * --------------------------  -------------------------------------------------  ------------------------------
 * a guard has fenced it here  this database checks the writes under its lease    the next row applies
 * a guard has fenced it       every other fenced pool advances and checks it     the lease is not a fenced one
 * it has advanced in a place  a JDBC connection there skips the advance          the connection advances
 * it has advanced anywhere    a JDBC connection first asks if its fence has it   the connection advances
 * </pre>
 *
 * <p>The writes under a fenced lease would go unchecked without its record, so the record must not end before the
 * lease. Its weak key is therefore the lease's own token object, even if a caller has passed an equal copy.
 *
 * @param <G> the type of the guards of this database
 */
public final class Advances<G> {

    // Both are guarded by TOKENS
    private static final Map<FencingToken, Facts> TOKENS = new WeakHashMap<>();

    /** The pools whose fence a grant can advance. Only the lease of that grant knows whether it has. */
    private static final Set<Object> POOLS = Collections.newSetFromMap(new WeakHashMap<>());

    /** The record of one token. Most tokens meet only one database, so lists suffice. */
    private static final class Facts {
        private final List<Fenced> fenced = new ArrayList<>(1);
        private final List<Place> places = new ArrayList<>(0);
        private boolean hasAdvancedWithGrant;
    }

    /** It keeps the guard alive, because an application can drop a guard while the lease goes on. */
    private record Fenced(Advances<?> database, Object guard, FencingGuardOptions options) {}

    /** One table of fences. The name tells the targets and schemas behind one pool apart. */
    private record Place(Advances<?> database, String name) {}

    Advances() {}

    private static Facts factsOf(FencingToken token) {
        Facts known = TOKENS.get(token);
        return known != null ? known : TOKENS.computeIfAbsent(GrantedTokens.own(token), first -> new Facts());
    }

    /**
     * Lets the record of a copy last as long as the lease in a Context. {@link GrantedTokens} knows neither the leases
     * of a user's own client, nor those that are older than the first fenced pool.
     */
    static void keepWithLease(FencingToken token, ContextView context) {
        String lock = token.lock();
        if (lock != null) {
            Lease.current(context, lock)
                    .map(Lease::token)
                    .filter(token::equals)
                    .map(GrantedTokens::own)
                    .ifPresent(Advances::keepWith);
        }
    }

    /** A map keeps its first key, so the record is removed first. */
    private static void keepWith(FencingToken own) {
        synchronized (TOKENS) {
            Facts known = TOKENS.remove(own);
            TOKENS.put(own, known == null ? new Facts() : known);
        }
    }

    /** Notes that the writes under a token's lease must be checked. The first guard of each database counts. */
    void noteFenced(FencingToken token, G guard, FencingGuardOptions options) {
        synchronized (TOKENS) {
            if (guardOf(token) == null) {
                factsOf(token).fenced.add(new Fenced(this, guard, options));
            }
        }
    }

    /** Returns the guard that has fenced a token in this database, or null if none has. */
    @SuppressWarnings("unchecked") // only noteFenced of this instance adds a guard for it
    @Nullable
    G guardOf(FencingToken token) {
        synchronized (TOKENS) {
            Facts known = TOKENS.get(token);
            for (Fenced one : known == null ? List.<Fenced>of() : known.fenced) {
                if (one.database() == this) {
                    return (G) one.guard();
                }
            }
            return null;
        }
    }

    /** Returns the options of the first guard that has fenced a token in any database, or null if none has. */
    static @Nullable FencingGuardOptions optionsOf(FencingToken token) {
        synchronized (TOKENS) {
            Facts known = TOKENS.get(token);
            return known == null || known.fenced.isEmpty()
                    ? null
                    : known.fenced.get(0).options();
        }
    }

    /** Notes a committed advance in one place of this database. */
    public void noteAdvanced(FencingToken token, String place) {
        synchronized (TOKENS) {
            if (!hasAdvanced(token, place)) {
                factsOf(token).places.add(new Place(this, place));
            }
        }
    }

    public boolean hasAdvanced(FencingToken token, String place) {
        synchronized (TOKENS) {
            Facts known = TOKENS.get(token);
            return known != null && known.places.contains(new Place(this, place));
        }
    }

    /** Lets {@link #noteGrant} ask about a pool. */
    public static void addPool(Object pool) {
        synchronized (TOKENS) {
            POOLS.add(pool);
        }
    }

    /** Notes whether the grant of a lease has advanced the fence of a pool. */
    public static void noteGrant(Lease lease) {
        synchronized (TOKENS) {
            for (Object pool : POOLS) {
                if (lease.hasAdvanced(pool)) {
                    factsOf(lease.token()).hasAdvancedWithGrant = true;
                }
            }
        }
    }

    /** Tells whether a token has advanced through any pool, which may lead to the same database as another one. */
    public static boolean hasAdvancedAnywhere(FencingToken token) {
        synchronized (TOKENS) {
            Facts known = TOKENS.get(token);
            return known != null && (known.hasAdvancedWithGrant || !known.places.isEmpty());
        }
    }
}
