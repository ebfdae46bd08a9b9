package io.reactivelock.fencing.r2dbc.internal;

import io.r2dbc.spi.Connection;
import io.reactivelock.FencingToken;
import io.reactivelock.Lease;
import io.reactivelock.fencing.FencingGuardException;
import io.reactivelock.fencing.internal.SqlGuard;
import io.reactivelock.fencing.internal.call.CallRunner;
import io.reactivelock.fencing.internal.call.SpareSessions;
import io.reactivelock.fencing.internal.fence.FencedLeases;
import io.reactivelock.fencing.internal.fence.SnapshotCheck;
import io.reactivelock.fencing.internal.locking.LockFence;
import io.reactivelock.shared.internal.tokens.TurnState;
import java.util.List;
import java.util.SortedMap;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import reactor.core.publisher.Mono;
import reactor.util.context.Context;

/**
 * Makes a transaction that a framework has already begun check one more lease. The fence advances on another
 * connection, and the transaction's snapshot must show that. Thread-safe. (E25)
 */
public record TransactionJoin(SqlGuard<Connection> guard, Lease lease, SortedMap<String, FencingToken> tokens) {
    TransactionJoin(SqlGuard<Connection> guard, Lease lease) {
        this(guard, lease, LockFence.tokensOf(List.of(lease)));
    }

    /** Advances the fence unless that has happened, or the lease is shared. */
    public Mono<Void> advance() {
        return Mono.defer(() -> guard.needsAdvance(lease) ? guard.advance(List.of(lease)) : Mono.empty())
                .contextWrite(lease::putInto);
    }

    /** Fails if the database has no guard. A shared lease has no advance that would show this. */
    public Mono<Void> readFence() {
        return SpareSessions.ifKept(
                tokens.values(), guard.highestToken(lease.name()).then());
    }

    /**
     * Makes the guard's calls in a step use spare connections, because transactions may have all those of the pool. The
     * step finds this object in its Context, for a {@link #query} of its own.
     */
    public Mono<Void> besidePool(Mono<Void> step) {
        return SpareSessions.ifKept(tokens.values(), step)
                .contextWrite(context -> context.put(TransactionJoin.class, this));
    }

    /** Runs a query on a connection of the guard. */
    public <T> Mono<T> query(String description, Function<Connection, Mono<T>> query) {
        return guard.leases()
                .runner()
                .query(
                        description,
                        session -> session.limit(
                                query.apply((Connection) session.session().connection())));
    }

    /**
     * Fences a connection from now on. The checks precede its next statement, so that the locks of one call share them.
     *
     * @param afterRollback runs if the transaction rolls back, and must not fail
     * @return null unless the guard has wrapped the connection at its checkout
     */
    public @Nullable Mono<Void> fence(Connection connection, boolean isReadOnly, Mono<Void> afterRollback) {
        // The transaction belongs to the code around a nested call, so it takes no turn of its own.
        var late = new FencedLeases.Chain<>(
                guard.leases(), tokens, lease.putInto(Context.empty()).delete(TurnState.class));
        UnlockedConnection unlocked = UnlockedConnection.behind(connection);
        FencedR2dbcConnection fenced =
                unlocked == null ? CheckedConnections.unwrapFenced(connection) : unlocked.fence(late, isReadOnly);
        if (fenced == null) {
            return null;
        }
        fenced.afterRollback = fenced.afterRollback.then(afterRollback);
        return fenced.submit(() -> Mono.fromRunnable(() -> fenced.controller.join(late)));
    }

    /** For any other connection, rejects a snapshot from before the lock. */
    public Mono<Void> checkSnapshot(Connection connection) {
        CallRunner<Connection> runner = guard.leases().runner();
        return runner.inCallerTransaction(
                connection,
                "transaction under lock '" + FencingGuardException.excerpt(lease.name()) + "'",
                session -> SnapshotCheck.of(
                        session, runner.dialect(), guard.leases().fences()::highestTokensQuery, tokens));
    }

    /** For any other connection, checks the token, and locks its fence until the transaction ends. */
    public Mono<Void> check(Connection connection) {
        return Mono.defer(() -> guard.check(connection, lease.name(), lease.token()));
    }
}
