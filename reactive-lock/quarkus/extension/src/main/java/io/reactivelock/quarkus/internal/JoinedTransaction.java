package io.reactivelock.quarkus.internal;

import io.reactivelock.FencingToken;
import io.reactivelock.pgguard.internal.ConnectionOwner;
import io.smallrye.common.vertx.ContextLocals;
import io.smallrye.common.vertx.VertxContext;
import io.smallrye.mutiny.Uni;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.sqlclient.Pool;
import io.vertx.sqlclient.SqlConnection;
import io.vertx.sqlclient.Transaction;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The guarded transaction of a fenced {@code Uni}, as {@link ReactivePoolFence} lends it out. A borrower's own
 * transaction becomes a part of it. If that part does not commit, the whole method fails, because a rollback to a
 * savepoint could also undo the statements of a concurrent borrower.
 */
final class JoinedTransaction {
    private static final String KEY = JoinedTransaction.class.getName();

    private final ConnectionOwner session;
    private final AtomicInteger uncommittedParts = new AtomicInteger();
    private volatile boolean hasEnded;
    private volatile boolean isGone;

    private JoinedTransaction(ConnectionOwner session) {
        this.session = session;
    }

    /** Runs a method's body on the Vert.x context of its session, which no other transaction shares. */
    static Uni<?> around(LockedMethod method, Object session, Supplier<Uni<?>> body) {
        JoinedTransaction outer = current();
        if (outer != null && outer.session.equals(session)) {
            return body.get();
        }
        JoinedTransaction joined = new JoinedTransaction((ConnectionOwner) session);
        ContextLocals.put(KEY, joined);
        return body.get().invoke(() -> {
            joined.hasEnded = true;
            if (joined.uncommittedParts.get() > 0) {
                throw new IllegalStateException(method.name() + " was rolled back, because a transaction inside it"
                        + " has not committed. Handle that failure outside the method");
            }
        });
    }

    /** Runs a method's body on its caller's context, whose later calls of a pool are no longer part of it. */
    static Uni<?> beside(CallersTransaction transaction, Supplier<Uni<?>> body) {
        if (current() != null) {
            return body.get();
        }
        JoinedTransaction joined = new JoinedTransaction(transaction);
        ContextLocals.put(KEY, joined);
        return Uni.createFrom().deferred(body::get).onTermination().invoke(() -> joined.isGone = true);
    }

    /** Quarkus forbids the local data of a root context, on which unlocked code may use a pool. */
    static @Nullable JoinedTransaction current() {
        JoinedTransaction joined = VertxContext.isOnDuplicatedContext() ? ContextLocals.get(KEY, null) : null;
        return joined == null || joined.isGone ? null : joined;
    }

    /** Rejects a connection from outside a fenced transaction, whose writes would commit after the lock's release. */
    static void rejectConnections(LockedMethod method, List<?> arguments) {
        if (current() == null
                && arguments.stream()
                        .anyMatch(each -> each instanceof SqlConnection
                                || each instanceof io.vertx.mutiny.sqlclient.SqlConnection)) {
            throw new IllegalStateException(method.name() + " was given a connection from before its lock, whose writes"
                    + " are not checked; inject the pool, or put the same @Locked on the caller");
        }
    }

    Map<String, FencingToken> tokens() {
        return session.tokens();
    }

    /** Returns the transaction's connection for one borrower, or null if it belongs to another pool. */
    @Nullable
    SqlConnection borrowFrom(Pool pool) {
        SqlConnection connection = session.connectionFrom(pool);
        if (connection == null) {
            return null;
        }
        AtomicReference<@Nullable Transaction> open = new AtomicReference<>();
        return (SqlConnection) Proxies.create(
                (self, method, arguments) -> switch (method.getName()) {
                    case "begin" -> ReactivePoolFence.reply(Future.succeededFuture(begin(open)), method, arguments);
                    case "transaction" -> open.get();
                    default -> Proxies.forward(connection, method, arguments);
                },
                connection.getClass().getInterfaces());
    }

    private Transaction begin(AtomicReference<@Nullable Transaction> open) {
        if (hasEnded) {
            throw new IllegalStateException("A transaction cannot begin after the end of its locked method");
        }
        uncommittedParts.incrementAndGet();
        Promise<Void> completion = Promise.promise();
        Transaction part = (Transaction) Proxies.create(
                (self, method, arguments) -> switch (method.getName()) {
                    case "commit" -> {
                        open.set(null);
                        if (completion.tryComplete()) {
                            uncommittedParts.decrementAndGet();
                        }
                        yield ReactivePoolFence.reply(completion.future(), method, arguments);
                    }
                    case "rollback" -> {
                        open.set(null);
                        completion.tryFail("The transaction was rolled back");
                        yield ReactivePoolFence.reply(Future.succeededFuture(), method, arguments);
                    }
                    case "completion" -> ReactivePoolFence.reply(completion.future(), method, arguments);
                    default -> Proxies.forward(this, method, arguments);
                },
                Transaction.class);
        open.set(part);
        return part;
    }
}
