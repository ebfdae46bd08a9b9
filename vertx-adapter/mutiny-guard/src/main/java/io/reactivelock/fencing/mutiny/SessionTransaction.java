package io.reactivelock.fencing.mutiny;

import io.reactivelock.fencing.internal.Gate;
import io.reactivelock.mutiny.internal.Caller;
import io.reactivelock.pgguard.internal.ClientHandle;
import io.smallrye.mutiny.Uni;
import io.vertx.core.impl.ContextInternal;
import io.vertx.sqlclient.SqlConnection;
import java.util.Objects;
import java.util.function.Function;
import org.hibernate.reactive.mutiny.Mutiny;
import org.hibernate.reactive.session.ReactiveSession;
import org.jspecify.annotations.Nullable;
import reactor.util.Logger;
import reactor.util.Loggers;

/**
 * Hibernate's part of one guarded transaction: the flush before the guard's commit, and the callbacks and the cache
 * after it. It uses the session only on its own Vert.x context.
 */
final class SessionTransaction implements Mutiny.Transaction {
    private static final Logger LOG = Loggers.getLogger(FencedSessions.class);

    private final PersistenceUnit unit;
    private final ContextInternal context;
    private @Nullable ReactiveSession session;
    private volatile boolean hasWorkEnded;
    private volatile boolean isMarkedForRollback;
    private @Nullable Object rolledBackItem;

    SessionTransaction(PersistenceUnit unit, ContextInternal context) {
        this.unit = unit;
        this.context = context;
        context.localContextData().put(SessionTransaction.class, this);
    }

    /** Returns the transaction of the work that the guard is calling. */
    static SessionTransaction current() {
        return (SessionTransaction) Objects.requireNonNull(
                ContextInternal.current().localContextData().get(SessionTransaction.class));
    }

    /** Subscribes to the guard's write on this transaction's context, and closes the session after it. */
    @SuppressWarnings("unchecked") // the item of this write's own work
    <T> Uni<T> around(Uni<T> write) {
        Uni<T> closing = write.call(() -> close(true))
                .onFailure()
                .call(() -> close(false))
                .onFailure(MarkedForRollback.class)
                .recoverWithItem(() -> (T) rolledBackItem)
                .onCancellation()
                .invoke(() -> later(() -> close(false).subscribe().with(closed -> {})));
        // a cancel on this context ends the guard's work at once, and so ahead of the session
        return Caller.uni(own -> own.<T>work(() -> closing)).runSubscriptionOn(this::later);
    }

    /** Runs the user's work, and sends its changes. */
    <T> Uni<T> run(SqlConnection handle, Function<Mutiny.Session, Uni<? extends T>> work) {
        Gate gate = ClientHandle.gateOf(handle);
        return unit.open(OpenTransaction.around(handle, gate)).chain(opened -> {
            session = opened;
            Mutiny.Session lent = SessionHandle.of(unit.forMutiny(opened), gate, this);
            unit.makeCurrent(lent);
            return Uni.createFrom()
                    .<T>deferred(() -> work.apply(lent))
                    .emitOn(this::now)
                    .call(item -> beforeCommit(opened, item));
        });
    }

    private Uni<Void> beforeCommit(ReactiveSession opened, @Nullable Object item) {
        hasWorkEnded = true;
        if (isMarkedForRollback) {
            rolledBackItem = item;
            return Uni.createFrom().failure(new MarkedForRollback());
        }
        return Uni.createFrom()
                .completionStage(opened::reactiveAutoflush)
                .chain(() -> Uni.createFrom()
                        .completionStage(opened.getReactiveActionQueue().beforeTransactionCompletion()));
    }

    /** Logs a failure, because the guard has already decided the outcome. */
    private Uni<Void> close(boolean isCommitted) {
        ReactiveSession opened = session;
        session = null;
        if (opened == null) {
            return Uni.createFrom().voidItem();
        }
        return Uni.createFrom()
                .completionStage(() -> opened.getReactiveActionQueue().afterTransactionCompletion(isCommitted))
                .eventually(() -> Uni.createFrom().completionStage(opened::reactiveClose))
                .onFailure()
                .invoke(failure -> LOG.warn("Could not close the session of a guarded write", failure))
                .onFailure()
                .recoverWithNull();
    }

    /** Tells whether the final flush has begun, which would miss a further change. */
    boolean hasWorkEnded() {
        return hasWorkEnded;
    }

    @Override
    public void markForRollback() {
        isMarkedForRollback = true;
    }

    @Override
    public boolean isMarkedForRollback() {
        return isMarkedForRollback;
    }

    private void now(Runnable task) {
        context.emit(nothing -> task.run());
    }

    private void later(Runnable task) {
        context.runOnContext(nothing -> task.run());
    }

    /** Makes the guard roll back. It never reaches a subscriber. */
    private static final class MarkedForRollback extends RuntimeException {
        private static final long serialVersionUID = 1L;

        MarkedForRollback() {
            super("marked for rollback", null, false, false);
        }
    }
}
