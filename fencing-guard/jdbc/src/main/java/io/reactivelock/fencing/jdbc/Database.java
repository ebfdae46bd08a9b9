package io.reactivelock.fencing.jdbc;

import io.reactivelock.FencingToken;
import io.reactivelock.Lease;
import io.reactivelock.blocking.internal.BoundLease;
import io.reactivelock.blocking.internal.ThreadLeases;
import io.reactivelock.fencing.StaleTokenException;
import io.reactivelock.fencing.internal.AdvanceRegistry;
import io.reactivelock.fencing.internal.ApplicationTransaction;
import io.reactivelock.fencing.internal.CallRunner;
import io.reactivelock.fencing.internal.FencedLeases;
import io.reactivelock.fencing.internal.LeaseLookup;
import io.reactivelock.fencing.internal.SessionState;
import io.reactivelock.fencing.internal.SqlGuard;
import io.reactivelock.fencing.internal.liveness.DeadConnectionDetector;
import io.reactivelock.fencing.internal.session.PendingCalls;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Supplier;
import reactor.core.publisher.Mono;

/** The protocol on one pool, and the choice of the tokens that must still advance there. Thread-safe. */
final class Database {
    private final Product product;
    private final JdbcPool pool;
    private final FencedLeases<JdbcSession> fenced = new FencedLeases<>();
    private final AdvanceRegistry<?> advances = fenced.advances();
    private final DeadConnectionDetector detector;
    private final SqlGuard<JdbcSession> guard;

    Database(Product product, JdbcPool pool) {
        this.product = product;
        this.pool = pool;
        AdvanceRegistry.addPool(pool.source());
        fenced.use();
        CallRunner<JdbcSession> runner = new CallRunner<>(pool, pool.options(), fenced);
        this.detector = runner.detector();
        this.guard = new SqlGuard<>(pool.source(), runner, LeaseLookup.IN_CONTEXT);
    }

    Product product() {
        return product;
    }

    JdbcPool pool() {
        return pool;
    }

    SqlGuard<JdbcSession> guard() {
        return guard;
    }

    DeadConnectionDetector detector() {
        return detector;
    }

    /** Returns the pending calls of an application's connection, for a call under some leases. */
    PendingCalls pendingCalls(Connection real, SessionState notes, List<BoundLease> leases) throws SQLException {
        PendingCalls pendingCalls = notes.pendingCalls();
        if (pendingCalls == null) {
            pendingCalls = notes.keep(detector.on(JdbcSession.ofCaller(pool, real)));
        }
        pendingCalls.setLeaseLostCheck(() -> leases.stream().anyMatch(BoundLease::isLost));
        return pendingCalls;
    }

    ApplicationTransaction<JdbcSession> transaction(JdbcSession session, List<BoundLease> leases, SessionState notes) {
        for (BoundLease bound : leases) {
            guard.fenced(bound.lease().name(), bound.lease().token());
        }
        FencedLeases.Chain<JdbcSession> chain = fenced.in(ThreadLeases.context(leases));
        if (chain == null) {
            throw FencedTransaction.refusal(
                    leases, "its token names no lock, so no fence can check it; use the lease of a LockClient");
        }
        return chain.on(session, notes);
    }

    /** Tells whether a write of the guard can skip the advance, which the grant of a thread's lease may have made. */
    boolean hasAdvanced(String resource, FencingToken token, List<BoundLease> leases) {
        String place = pool.ownPlace();
        return hasAdvanced(place, resource, token)
                || leases.stream()
                        .map(BoundLease::lease)
                        .anyMatch(lease -> lease.name().equals(resource)
                                && lease.token().equals(token)
                                && hasAdvancedInWholePool(place, lease));
    }

    private boolean hasAdvanced(String place, String resource, FencingToken token) {
        return resource.equals(token.lock()) && advances.hasAdvanced(token, place);
    }

    private boolean hasAdvancedInWholePool(String place, Lease lease) {
        return place.isEmpty() && lease.hasAdvanced(pool.source());
    }

    SortedMap<String, FencingToken> toAdvance(String place, List<BoundLease> leases) {
        SortedMap<String, FencingToken> tokens = new TreeMap<>();
        for (BoundLease bound : leases) {
            Lease lease = bound.lease();
            if (!hasAdvancedInWholePool(place, lease) && !hasAdvanced(place, lease.name(), lease.token())) {
                AdvanceRegistry.noteGrant(lease);
                tokens.put(lease.name(), lease.token());
            }
        }
        return tokens;
    }

    /** Records the outcome of an advance on a connection of the guard. */
    Mono<Void> advancing(Map<String, FencingToken> tokens, List<BoundLease> leases, Mono<Void> advance) {
        return advancing(pool::ownPlace, tokens, leases, advance);
    }

    /** Records the outcome of an advance. The work has begun, so only the next acquire can act on a rejection. */
    Mono<Void> advancing(
            Supplier<String> place, Map<String, FencingToken> tokens, List<BoundLease> leases, Mono<Void> advance) {
        return advance.doOnSuccess(done -> tokens.values().forEach(token -> advances.noteAdvanced(token, place.get())))
                .doOnError(
                        StaleTokenException.class,
                        stale -> leases.stream()
                                .filter(bound -> bound.lease().name().equals(stale.resource()))
                                .forEach(bound -> bound.rejectedBy(stale.highest())));
    }
}
