package io.reactivelock.spring.internal.pools;

import io.reactivelock.fencing.FencingGuard;
import java.util.Collections;
import java.util.Set;
import java.util.WeakHashMap;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;
import reactor.core.publisher.Mono;
import reactor.util.Logger;
import reactor.util.Loggers;

/**
 * The fence on one source of the application's connections. It keeps the answers of the source's database, and decides
 * for JDBC and R2DBC when a holder asks again and what it gets. A subclass only borrows, asks and wraps. Thread-safe.
 *
 * <pre>
 * the answer on a holder's connection           the holder gets
 * --------------------------------------------  ------------------------------------------------
 * the guard is there                            a fenced connection
 * a replica, in a source of one database        a plain one, after the replica has caught up
 * a replica, behind a source that may route     a plain one, with a warning
 * no schema, no right, or another product       a plain one, with a warning
 * </pre>
 */
public abstract class PoolFence {
    private static final Logger LOG = Loggers.getLogger(FencedPools.NAME);

    private final String name;
    private final boolean isOneDatabase;
    private final Set<ProbeResult> reported = ConcurrentHashMap.newKeySet();

    /** The driver's connections that need no further question. Weak, so that an entry ends with its session. */
    private final Set<Object> fencedSessions =
            Collections.synchronizedSet(Collections.newSetFromMap(new WeakHashMap<>()));

    private volatile Role role = Role.OTHER;
    private volatile ProbeResult access = ProbeResult.of(PoolState.UNASKED);
    private volatile boolean isWrapper;
    private volatile boolean isSetUp;

    /** The relation of a pool to the application's primary bean. */
    public enum Role {
        /** It is that bean, or the only pool below it. The auto-configured guard prepares its database. */
        MAIN,
        /** That bean routes to it, so the settings for the schema apply to it too. */
        TENANT,
        OTHER;

        /** Returns the role of the pools to which a router of this role leads. */
        Role ofTargets() {
            return this == OTHER ? OTHER : TENANT;
        }
    }

    /** What a holder gets from a pool. */
    enum Loan {
        FENCED,
        /** A plain connection, after the replica has shown the holder's tokens. */
        AFTER_CATCHING_UP,
        UNFENCED
    }

    /**
     * @param isOneDatabase whether all connections of the source lead to one address; any other source may route
     */
    PoolFence(String name, boolean isOneDatabase) {
        this.name = name;
        this.isOneDatabase = isOneDatabase;
    }

    /** Returns a guard that borrows from the pool itself, past this fence. */
    public abstract FencingGuard guard();

    /** Borrows a connection, and notes the answer of its database. */
    public abstract Mono<Void> probe();

    public abstract Mono<Void> createSchema();

    public abstract Mono<Void> verifySchema();

    public abstract Mono<Void> enforce(String table, String resource);

    public final String name() {
        return name;
    }

    final boolean isOneDatabase() {
        return isOneDatabase;
    }

    public final Role role() {
        return role;
    }

    /** A pool can be a bean before a wrapper shows its role. */
    final void takeRole(Role found) {
        if (found.compareTo(role) < 0) {
            role = found;
        }
    }

    /** Returns the latest answer for the pool as a whole. */
    public final ProbeResult access() {
        return access;
    }

    final void note(ProbeResult found) {
        access = found;
    }

    /** Tells whether the pools below this one have their own fences, so that it is no subject of a report. */
    public final boolean isWrapper() {
        return isWrapper;
    }

    final void noteWrapper() {
        isWrapper = true;
    }

    final boolean isSetUp() {
        return isSetUp;
    }

    final void noteSetUp() {
        isSetUp = true;
    }

    /**
     * Tells whether the sessions of this pool can differ. A pool for reads can have sessions of the primary and of
     * standbys. The main pool cannot, because the application writes through it.
     */
    final boolean mayMixServers() {
        return role != Role.MAIN;
    }

    /** Tells whether {@link #access} is final and holds for each session, so that no holder asks again. */
    final boolean isProbeResultFinal() {
        ProbeResult ofPool = access;
        return isSettled(ofPool) && !(ofPool.state() == PoolState.FENCED && mayMixServers());
    }

    private boolean isSettled(ProbeResult ofPool) {
        return isOneDatabase && !ofPool.state().mayChange();
    }

    /**
     * Returns the answer for a session, or null if a holder must ask it and call {@link #learn}. A holder asks again
     * wherever the answer may have changed, so that no write stays unchecked for long.
     *
     * @param session the driver's connection, which outlives the pool's handles
     */
    final @Nullable ProbeResult recall(Object session) {
        if (isProbeResultFinal()) {
            return access;
        }
        if (!fencedSessions.contains(session)) {
            return null;
        }
        ProbeResult ofPool = isOneDatabase ? access : ProbeResult.of(PoolState.FENCED);
        return ofPool.state().mayChange() ? null : ofPool;
    }

    /**
     * Notes the answer of a session, and returns the one that holds for it. In a pool that is known to be fenced, only
     * a replica is an exception. On any other session, the guard's own calls fail if the guard is missing.
     */
    final ProbeResult learn(Object session, ProbeResult answer) {
        ProbeResult ofPool = access;
        boolean isSettled = isSettled(ofPool);
        if (!isSettled) {
            note(answer);
        }
        ProbeResult holds = isSettled && !answer.state().isReplica() ? ofPool : answer;
        if (holds.state() == PoolState.FENCED) {
            fencedSessions.add(session);
        }
        return holds;
    }

    /** Applies the table above, and gives its warning. */
    final Loan loanFor(ProbeResult found) {
        if (found.state() == PoolState.FENCED) {
            return Loan.FENCED;
        }
        if (isOneDatabase && found.state().isReplica()) {
            return Loan.AFTER_CATCHING_UP;
        }
        warnOfUnfenced(found.state().isReplica() ? ProbeResult.of(PoolState.LONE_REPLICA) : found);
        return Loan.UNFENCED;
    }

    /** Warns once for each database and reason that a holder gets a connection without a fence. */
    final void warnOfUnfenced(ProbeResult found) {
        if (!found.state().isHarmless() && reported.add(found)) {
            LOG.warn(
                    "Code under a lock uses the pool '{}'{}, which is not fenced: {}",
                    name,
                    found.database().isEmpty() ? "" : " (database " + found.database() + ")",
                    found.state().explanation());
        }
    }
}
