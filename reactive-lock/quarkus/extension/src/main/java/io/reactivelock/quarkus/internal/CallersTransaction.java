package io.reactivelock.quarkus.internal;

import io.reactivelock.FencingToken;
import io.reactivelock.Lease;
import io.reactivelock.LockClient;
import io.reactivelock.LockRequest;
import io.reactivelock.LockTimeoutException;
import io.reactivelock.fencing.FencingGuardException;
import io.reactivelock.fencing.mutiny.MutinyFencingGuard;
import io.reactivelock.mutiny.internal.Caller;
import io.reactivelock.mutiny.internal.ExclusiveTransaction;
import io.reactivelock.mutiny.internal.SessionState;
import io.reactivelock.pgguard.internal.ConnectionOwner;
import io.reactivelock.shared.internal.framework.TransactionLocks;
import io.reactivelock.sql.internal.GuardProbe;
import io.smallrye.common.vertx.ContextLocals;
import io.smallrye.common.vertx.VertxContext;
import io.smallrye.mutiny.Uni;
import io.vertx.sqlclient.Pool;
import io.vertx.sqlclient.SqlConnection;
import io.vertx.sqlclient.Transaction;
import jakarta.persistence.CacheRetrieveMode;
import jakarta.persistence.EntityManager;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Supplier;
import org.hibernate.engine.spi.SessionImplementor;
import org.hibernate.reactive.mutiny.Mutiny;
import org.hibernate.reactive.session.ReactiveConnectionSupplier;
import org.jspecify.annotations.Nullable;
import reactor.core.publisher.Mono;

/**
 * A transaction of Hibernate Reactive that has begun before a lock, and keeps that lock until its end. The guard's
 * check locks the fence, so the next holder waits for this transaction or ends it. No entity can be refreshed, so the
 * session must have none when it gets a new lock. (A23)
 */
final class CallersTransaction implements ConnectionOwner {
    private static final String KEY = CallersTransaction.class.getName();

    private final TransactionLocks locks = new TransactionLocks();
    private final Map<String, FencingToken> checked = new ConcurrentHashMap<>();
    private final Joiner joiner;
    private final SessionImplementor session;
    private final SqlConnection connection;
    private final Transaction transaction;

    /** Finds the transaction of the default persistence unit. */
    record Joiner(Mutiny.SessionFactory sessions, MutinyFencingGuard guard, boolean bypassesCache) {
        /** Returns null for a guarded transaction, and for one whose session or connection is hidden. */
        @Nullable
        CallersTransaction current() {
            try {
                if (!VertxContext.isOnDuplicatedContext()
                        || !(SessionParts.unwrap(sessions.getCurrentSession()) instanceof SessionImplementor session)
                        || !(session instanceof ReactiveConnectionSupplier supplier)
                        || !(SessionParts.unwrap(supplier.getReactiveConnection()) instanceof SqlConnection connection)
                        || connection.transaction() == null) {
                    return null;
                }
                CallersTransaction known = ContextLocals.get(KEY, null);
                if (known == null || !known.transaction.equals(connection.transaction())) {
                    // Under a fenced method, a second session only borrows that method's transaction.
                    return JoinedTransaction.current() == null ? begin(session, connection) : null;
                }
                return known;
            } catch (ReflectiveOperationException otherVersion) {
                return null; // the call is rejected
            }
        }

        private CallersTransaction begin(SessionImplementor session, SqlConnection connection) {
            CallersTransaction created = new CallersTransaction(this, session, connection);
            ContextLocals.put(KEY, created);
            created.transaction.completion().onComplete(_ -> created.locks.end().subscribe());
            return created;
        }
    }

    private CallersTransaction(Joiner joiner, SessionImplementor session, SqlConnection connection) {
        this.joiner = joiner;
        this.session = session;
        this.connection = connection;
        this.transaction = connection.transaction();
    }

    /** Takes the locks from an index on, and runs the method's body. */
    Uni<Object> run(LockedMethod method, LockClient client, CallLocks all, int index, Supplier<Uni<?>> body) {
        LockRequest request = all.request(index);
        Supplier<Uni<?>> rest = () ->
                all.isLast(index) ? JoinedTransaction.beside(this, body) : run(method, client, all, index + 1, body);
        return lease(method, client, request)
                .onItem()
                .ifNotNull()
                .transformToUni(lease -> under(lease, check(method, lease).chain(rest::get)));
    }

    private Uni<Lease> lease(LockedMethod method, LockClient client, LockRequest request) {
        Lease kept = locks.find(request);
        if (kept != null) {
            return Uni.createFrom().item(kept);
        }
        requireNoEntities(method, request.name());
        locks.requireRoom(request);
        Mono<Lease> acquire = switch (method.locked().onBusy()) {
            case WAIT -> client.acquire(request).onErrorMap(LockTimeoutException.class, locks::explain);
            case SKIP -> client.tryAcquire(request);
            case FAIL ->
                client.tryAcquire(request)
                        .switchIfEmpty(Mono.error(() -> new LockTimeoutException(request.name(), Duration.ZERO, null)));
        };
        // Nothing can commit after the transaction's end, so a running call need not delay the release.
        return Caller.uni(_ -> acquire.delayUntil(lease -> {
            TransactionLocks.announce(lease, client, false);
            return locks.keep(request, lease).getAsBoolean() ? lease.release() : Mono.empty();
        }));
    }

    private static Uni<Object> under(Lease lease, Uni<?> work) {
        return Caller.uni(caller -> lease.failIfLost()
                .then(caller.<Object>work(() -> work).singleOptional())
                .delayUntil(_ -> lease.failIfLost())
                .flatMap(Mono::justOrEmpty)
                .contextWrite(context -> ExclusiveTransaction.mark(lease.putInto(context), Set.of(lease.name()))));
    }

    /** A caller can recover from a failure of these steps, so each call repeats them until they have succeeded. */
    private Uni<Void> check(LockedMethod method, Lease lease) {
        String name = lease.name();
        FencingToken token = lease.token();
        if (checked.containsKey(name)) {
            return Uni.createFrom().voidItem();
        }
        return joiner.guard()
                .advance(name, token)
                .chain(() -> requireCurrentSnapshot(lease))
                .chain(() -> joiner.guard()
                        .check(io.vertx.mutiny.sqlclient.SqlConnection.newInstance(connection), name, token))
                .invoke(() -> {
                    requireNoEntities(method, name);
                    EntityManager entities = session;
                    entities.setProperty(SessionState.GRANT, List.of(name, token.value(), token.holder()));
                    if (joiner.bypassesCache()) {
                        entities.setProperty("jakarta.persistence.cache.retrieveMode", CacheRetrieveMode.BYPASS);
                    }
                    checked.put(name, token);
                });
    }

    /** A transaction that sees the advance also sees the writes of all earlier holders. (E25) */
    private Uni<Void> requireCurrentSnapshot(Lease lease) {
        if (!transaction.equals(connection.transaction())) {
            throw new IllegalStateException(
                    "the transaction has ended while it waited for lock '" + lease.name() + "'");
        }
        String query = GuardProbe.tokenQuery(connection.databaseMetadata().productName(), lease.name());
        return Caller.uni(_ -> ReactiveReplica.query(connection, query)
                .timeout(joiner.guard().options().replyTimeout())
                .filter(seen -> Long.parseLong(seen) < lease.token().value())
                .flatMap(_ -> Mono.error(new FencingGuardException(
                        FencingGuardException.Kind.PERMANENT,
                        "lock '" + lease.name() + "' was taken after the snapshot of its transaction, which would miss"
                                + " the previous holder's writes; take the lock before the first read, or use READ"
                                + " COMMITTED",
                        null))));
    }

    private void requireNoEntities(LockedMethod method, String lock) {
        if (session.getPersistenceContextInternal().getNumberOfManagedEntities() > 0) {
            throw new IllegalStateException(method.name() + " was called in a transaction that already has entities,"
                    + " which lock '" + lock + "' cannot refresh; take the lock first");
        }
    }

    /** Lends its connection to no pool, because the caller could commit what a borrower has rolled back. */
    @Override
    public @Nullable SqlConnection connectionFrom(Pool pool) {
        return null;
    }

    @Override
    public Map<String, FencingToken> tokens() {
        return checked;
    }
}
