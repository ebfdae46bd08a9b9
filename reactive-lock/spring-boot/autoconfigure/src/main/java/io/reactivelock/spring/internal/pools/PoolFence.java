package io.reactivelock.spring.internal.pools;

import io.reactivelock.fencing.FencingGuard;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import reactor.core.publisher.Mono;
import reactor.util.Logger;
import reactor.util.Loggers;

/** One source of the application's connections, on JDBC or R2DBC, and what is known of its fence. Thread-safe. */
public abstract class PoolFence {
    private static final Logger LOG = Loggers.getLogger(FencedPools.NAME);

    private final String name;
    private final Set<GuardAccess> reported = ConcurrentHashMap.newKeySet();
    private volatile Role role = Role.OTHER;
    private volatile GuardAccess access = GuardAccess.of(PoolState.UNASKED);
    private volatile boolean isWrapper;
    private volatile boolean isSetUp;

    /** The relation of a pool to the application's primary bean. */
    public enum Role {
        /** It is that bean, or the only pool below it. The auto-configured guard prepares its database. */
        MAIN,
        /** That bean routes to it, so the settings for the schema apply to it too. */
        TENANT,
        OTHER
    }

    protected PoolFence(String name) {
        this.name = name;
    }

    /** Returns a guard that borrows from this pool, past its fence. */
    public abstract FencingGuard guard();

    /** Borrows a connection, and notes the answer of its database. */
    public abstract Mono<Void> ask();

    public abstract Mono<Void> createSchema();

    public abstract Mono<Void> verifySchema();

    public abstract Mono<Void> enforce(String table, String resource);

    public final String name() {
        return name;
    }

    public final Role role() {
        return role;
    }

    /**
     * Tells whether a holder must ask each session of this pool. A pool for reads can have sessions of the primary and of
     * standbys. The main pool cannot, because the application writes through it.
     */
    protected final boolean mayMixServers() {
        return role != Role.MAIN;
    }

    /** A pool can be a bean before a wrapper shows its role. */
    public final void takeRole(Role found) {
        if (found.compareTo(role) < 0) {
            role = found;
        }
    }

    public final GuardAccess access() {
        return access;
    }

    public final void note(GuardAccess found) {
        access = found;
    }

    /** Tells whether the pools below this one have their own fences, so that it is no subject of a report. */
    public final boolean isWrapper() {
        return isWrapper;
    }

    public final void noteWrapper() {
        isWrapper = true;
    }

    final boolean isSetUp() {
        return isSetUp;
    }

    final void noteSetUp() {
        isSetUp = true;
    }

    /** Warns once for each database and reason that a holder gets a connection without a fence. */
    public final void lendsUnfenced(GuardAccess found) {
        if (!found.state().isHarmless() && reported.add(found)) {
            LOG.warn(
                    "Code under a lock uses the pool '{}'{}, which is not fenced: {}",
                    name,
                    found.database().isEmpty() ? "" : " (database " + found.database() + ")",
                    found.state().explanation());
        }
    }
}
