package io.reactivelock.fencing.mutiny;

import io.reactivelock.CheckReturnValue;
import io.reactivelock.FencingToken;
import io.reactivelock.LockRequest;
import io.reactivelock.fencing.FencingGuardException;
import io.reactivelock.fencing.StaleTokenException;
import io.reactivelock.fencing.internal.locking.LockFence;
import io.reactivelock.mutiny.MutinyLease;
import io.reactivelock.mutiny.MutinyLockClient;
import io.reactivelock.mutiny.internal.Caller;
import io.reactivelock.mutiny.internal.ExclusiveTransaction;
import io.smallrye.mutiny.Uni;
import io.vertx.sqlclient.SqlConnection;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Function;
import org.hibernate.reactive.mutiny.Mutiny;
import org.jspecify.annotations.Nullable;
import reactor.core.publisher.Mono;

/**
 * Guarded transactions for Hibernate Reactive and Panache, on Vert.x 4 or 5. Thread-safe; needs no closing. {@link
 * MutinyFencingGuard} describes threads, failures, and writes under several locks.
 *
 * <p>Each write has a new session, so it sees no entity that was loaded before the lock. The work runs on a copy of the
 * subscriber's Vert.x context, where that session is the current one. Panache, {@code @WithTransaction} and {@code
 * SessionFactory.withTransaction} therefore join the guarded transaction.
 */
@CheckReturnValue
public final class FencedSessions {
    /** The prefix of Panache's notes on the sessions that a request opens on demand, and closes at its end. */
    private static final String ON_DEMAND = "hibernate.reactive.";

    private final MutinyFencingGuard guard;
    private final PersistenceUnit unit;
    private final boolean bypassesCache;

    private FencedSessions(MutinyFencingGuard guard, PersistenceUnit unit, boolean bypassesCache) {
        this.guard = guard;
        this.unit = unit;
        this.bypassesCache = bypassesCache;
    }

    /**
     * Creates the guarded transactions of a persistence unit.
     *
     * @param guard the guard on the pool of that unit; each session uses a connection of this pool
     * @param factory the unit's session factory, which must have one tenant
     * @return the guarded transactions
     * @throws IllegalStateException if this version of Hibernate Reactive or Vert.x lacks a part that they need
     */
    public static FencedSessions create(MutinyFencingGuard guard, Mutiny.SessionFactory factory) {
        Objects.requireNonNull(guard, "guard");
        Caller.checkLibraries();
        return new FencedSessions(
                guard, new PersistenceUnit(Objects.requireNonNull(factory, "factory"), guard.pool()), true);
    }

    /**
     * Controls whether writes bypass Hibernate's second-level and query caches. They do by default, because a valid
     * holder could otherwise read an outdated copy, and overwrite the update of another instance.
     *
     * @param bypass false only if all instances share one consistent cache
     * @return a copy with this setting
     */
    public FencedSessions bypassCache(boolean bypass) {
        return new FencedSessions(guard, unit, bypass);
    }

    /**
     * Calls {@link #write(String, FencingToken, Function)} with the name and the token of a lease.
     *
     * @param lease the lease from {@link MutinyFencingGuard#withLock}
     * @param work the reads and changes of the transaction
     * @param <T> type of the item
     * @return the work's item, after the commit
     */
    public <T> Uni<T> write(MutinyLease lease, Function<? super Mutiny.Session, Uni<? extends T>> work) {
        return write(lease.name(), lease.token(), work);
    }

    /**
     * Runs the work in a guarded transaction: begins, checks the token, calls the work, flushes and commits.
     *
     * <p>A stale token fails with {@link StaleTokenException} before the work. A failure of the work rolls back. So
     * does a cancel before the commit, which is how a lost lease ends the transaction and its row locks. After {@code
     * markForRollback()}, the item follows the rollback.
     *
     * <p>Inside another write with this resource and token, the work joins that write's session, and commits or rolls
     * back with it. As with a nested {@code withTransaction}, its failure or cancellation alone rolls nothing back: if
     * the outer work recovers, the partial changes commit too. Inside any other Hibernate Reactive transaction, the
     * call fails with {@link IllegalStateException}, because that transaction does not protect the resource.
     *
     * <p>The session ends with the work. A later call of it, or of Panache from a detached part of the work, fails with
     * a permanent {@link FencingGuardException} and logs a warning.
     *
     * @param resource the resource to write
     * @param token the fencing token of the lease
     * @param work the reads and changes of the transaction
     * @param <T> type of the item
     * @return the work's item, which may be null, after the commit
     */
    public <T> Uni<T> write(
            String resource, FencingToken token, Function<? super Mutiny.Session, Uni<? extends T>> work) {
        return run(resource, token, null, work);
    }

    /**
     * Runs the work like {@link #write(String, FencingToken, Function)}, but at most once per operation. Use it for a
     * write that is retried after an unknown outcome. The operation is recorded in the work's transaction, so this
     * call never joins another write.
     *
     * @param resource the resource to write
     * @param token the fencing token of the lease
     * @param operation an id that is unique within the resource and the same for each retry, 1 to 512 characters
     * @param work the reads and changes of the transaction
     * @param <T> type of the item
     * @return the work's item after the commit, or a null item if the operation was already committed
     */
    public <T> Uni<T> writeOnce(
            String resource,
            FencingToken token,
            String operation,
            Function<? super Mutiny.Session, Uni<? extends T>> work) {
        return run(resource, token, Objects.requireNonNull(operation, "operation"), work);
    }

    /**
     * Acquires the lock, runs the work in a guarded transaction, commits and releases the lock. This call has the effect
     * and the errors of {@code write} inside {@link MutinyFencingGuard#withLock}, but it saves a round trip, and on
     * PostgreSQL a wait for the disk.
     *
     * @param locks the client that acquires the lock
     * @param request the lock request
     * @param work the reads and changes of the transaction
     * @param <T> type of the item
     * @return the work's item, which may be null, after the commit
     */
    public <T> Uni<T> lockAndWrite(
            MutinyLockClient locks, LockRequest request, Function<? super Mutiny.Session, Uni<? extends T>> work) {
        return lockAllAndWrite(locks, List.of(Objects.requireNonNull(request, "request")), work);
    }

    /**
     * Like {@link #lockAndWrite}, under several locks. {@link MutinyFencingGuard#lockAllAndWrite} describes how they are
     * acquired. A nested write joins this one for any of its locks.
     *
     * @param locks the client that acquires the locks
     * @param requests 1 to 100 requests with distinct names, in any order
     * @param work the reads and changes of the transaction
     * @param <T> type of the item
     * @return the work's item, which may be null, after the commit
     * @throws IllegalArgumentException if there is no request, there are too many, or a name is repeated
     */
    public <T> Uni<T> lockAllAndWrite(
            MutinyLockClient locks,
            Collection<LockRequest> requests,
            Function<? super Mutiny.Session, Uni<? extends T>> work) {
        Function<Mutiny.Session, Uni<? extends T>> body = MutinyFencingGuard.decorated(work);
        return guard.<T>lockAndWriteOnHandle(
                locks,
                requests,
                inSession(body),
                (held, write) -> Caller.<T>ofCall(
                        () -> joinOrRun(LockFence.tokensOf(held), null, body, guard.onCallerUnderLock(write))));
    }

    private <T> Uni<T> run(
            String resource,
            FencingToken token,
            @Nullable String operation,
            Function<? super Mutiny.Session, Uni<? extends T>> work) {
        Function<Mutiny.Session, Uni<? extends T>> body = MutinyFencingGuard.decorated(work);
        Uni<T> write = guard.writeOnHandle(resource, token, operation, inSession(body));
        return joinOrRun(new TreeMap<>(Map.of(resource, token)), operation, body, write);
    }

    private static <T> Function<SqlConnection, Uni<? extends T>> inSession(
            Function<Mutiny.Session, Uni<? extends T>> body) {
        return handle -> SessionTransaction.current().chain(transaction -> transaction.run(handle, body));
    }

    /** Runs the body in the session of an enclosing write if there is one, and otherwise subscribes to its own write. */
    private <T> Uni<T> joinOrRun(
            SortedMap<String, FencingToken> tokens,
            @Nullable String operation,
            Function<Mutiny.Session, Uni<? extends T>> body,
            Uni<T> write) {
        Uni<T> call = Caller.uni(caller -> caller.sessionState()
                .flatMap(state -> Mono.deferContextual(context -> {
                    if (!state.hasTransaction()) {
                        return new SessionTransaction(unit, bypassesCache, ownContext(), tokens).around(write);
                    }
                    Mutiny.Session current = unit.current();
                    return operation == null
                                    && current != null
                                    && current.currentTransaction() instanceof SessionTransaction outer
                                    && outer.hasLocked(tokens)
                                    && tokens.keySet().stream()
                                            .allMatch(name -> ExclusiveTransaction.covers(context, name))
                            ? caller.<T>work(() -> current.withTransaction(
                                    joined -> Uni.createFrom().<T>deferred(() -> body.apply(current))))
                            : Mono.<T>error(inTransaction(tokens.lastKey()));
                })));
        // gives a context to a subscriber without one, so that its next step does not run on the write's own
        return call.runSubscriptionOn(unit.contexts());
    }

    private static IllegalStateException inTransaction(String resource) {
        return new IllegalStateException("the write to '" + resource + "' opens its own transaction, and would not"
                + " guard the one around it; remove that transaction, or open it inside the write");
    }

    /** Copies the request's data, such as its CDI scope. The write's session then outlasts the write only there. */
    private static Caller ownContext() {
        return Caller.onCopy(key -> key instanceof String name && name.startsWith(ON_DEMAND));
    }
}
