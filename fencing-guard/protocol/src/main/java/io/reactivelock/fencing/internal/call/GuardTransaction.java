package io.reactivelock.fencing.internal.call;

import io.reactivelock.fencing.FencingGuardException;
import io.reactivelock.fencing.FencingGuardException.Kind;
import io.reactivelock.fencing.internal.session.FenceErrors;
import io.reactivelock.fencing.internal.session.FenceErrors.Stage;
import io.reactivelock.fencing.internal.session.Reply;
import io.reactivelock.fencing.internal.session.RequestBarrier;
import io.reactivelock.fencing.internal.session.Sql;
import io.reactivelock.fencing.internal.text.UserStatement;
import java.util.Objects;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.reactivestreams.Publisher;
import reactor.core.Disposable;
import reactor.core.Disposables;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;
import reactor.core.publisher.Signal;
import reactor.util.context.Context;

/**
 * A transaction that the guard begins and commits itself, around a user's callback, the <em>work</em>.
 * {@link CallRunner} creates one for each attempt, and lists the outcomes. The dialect supplies the SQL as a
 * {@link Plan}. The steps run one after another on the threads of the driver and the work; only a cancellation arrives
 * concurrently.
 *
 * @param <C> the driver's type of a connection
 */
public final class GuardTransaction<C> {
    private final Plan plan;
    private final MonitoredSession<C> monitored;
    private final CallRunner<C> runner;
    private final Dialect dialect;

    private final Context context;
    private final StatementCanceller canceller;
    private Supplier<Disposable> keepAlive = Disposables::disposed;

    private volatile @Nullable RequestBarrier barrier;
    private volatile boolean hasSeenSql;
    private volatile boolean hasSeenEnd;
    private boolean tracksEnd;
    private boolean rejectsTransactionControl;
    private boolean hasLockTimeout;
    private @Nullable Sql statementBeforeCommit;
    private Mono<Void> cleanUp = Mono.empty();
    private boolean hasFailedWork;
    private boolean hasBeenIdle;
    private boolean translatesConnectionLoss;

    /**
     * The statements that begin a transaction, and commit exactly that transaction.
     *
     * @param description the description of the operation, for error messages
     * @param open begins the transaction, and emits whether the work must run
     * @param commit commits the transaction; its value is ignored
     */
    public record Plan(
            String description,
            Function<GuardTransaction<?>, Mono<Boolean>> open,
            Function<GuardTransaction<?>, Mono<?>> commit) {

        /** Adds a step before the begin. */
        public Plan beforeOpen(Function<GuardTransaction<?>, Mono<Void>> step) {
            return new Plan(
                    description,
                    transaction -> OptionalSteps.then(step.apply(transaction), () -> open.apply(transaction)),
                    commit);
        }

        /** Adds a step between the work and the commit. */
        public Plan beforeCommit(Function<GuardTransaction<?>, Mono<Void>> step) {
            return new Plan(
                    description,
                    open,
                    transaction -> step.apply(transaction).then(transaction.unlessCancelled(commit)));
        }
    }

    GuardTransaction(Plan plan, MonitoredSession<C> monitored, CallRunner<C> runner, Context context) {
        this.plan = plan;
        this.monitored = monitored;
        this.runner = runner;
        this.dialect = runner.dialect();

        this.context = context;
        this.canceller = new StatementCanceller(monitored);
    }

    /** Runs work to completion and emits its first value. Cancelling after that value would skip later statements. */
    public static <C, T> Mono<T> firstValue(C connection, Function<? super C, ? extends Publisher<? extends T>> work) {
        return Flux.<T>defer(() -> start(connection, work)).reduce((first, later) -> first);
    }

    /**
     * Calls the work and turns anything it throws into an error signal. Reactor would rethrow an {@code Error} and
     * leave the transaction open. {@code hide()} keeps operators from unwrapping the signal and throwing it again.
     */
    public static <C, T> Flux<T> start(C connection, Function<? super C, ? extends Publisher<? extends T>> work) {
        try {
            return Flux.from(work.apply(connection));
        } catch (Throwable e) {
            return Flux.<T>error(e).hide();
        }
    }

    public MonitoredSession<C> monitored() {
        return monitored;
    }

    /** Returns the subscriber's own Context. */
    public Context context() {
        return context;
    }

    /** Sets how to start the keep-alive statements, which run for the duration of the work. */
    public void keepAliveDuringWork(Supplier<Disposable> value) {
        keepAlive = value;
    }

    /**
     * Reports failed work as a transient error of the guard if its rollback fails too, which indicates a lost
     * connection. This does not apply after a cancel request.
     */
    public void translateConnectionLoss() {
        translatesConnectionLoss = true;
    }

    /** Returns whether a user's work has had the connection, and so could have ended the transaction. */
    public boolean hasStartedWork() {
        return barrier != null;
    }

    /** Classifies the work's SQL for {@link #isKnownOpen}. */
    public void trackEnd() {
        tracksEnd = true;
    }

    /**
     * Returns whether the work's SQL is known to have left the transaction open. The JDBC guard's proxies and unwrapped
     * objects do not report their SQL.
     */
    public boolean isKnownOpen() {
        return hasSeenSql && !hasSeenEnd && !Objects.requireNonNull(barrier).isBypassed();
    }

    private void inspect(RequestBarrier barrier, String sql) {
        if (rejectsTransactionControl && dialect.endsTransaction(sql)) {
            throw barrier.rejectSql();
        }
        if (tracksEnd) {
            if (runner.read(UserStatement.NONE, sql).ends()) {
                hasSeenEnd = true;
            }
            hasSeenSql = true;
        }
    }

    public boolean isWorkRunning() {
        RequestBarrier current = barrier;
        return current != null && !current.isRevoked();
    }

    /** Rejects the work's SQL before it is sent, if it obviously commits or rolls back. */
    public void rejectTransactionControl() {
        rejectsTransactionControl = true;
    }

    /** Returns whether the session was idle when the commit began. The test of its connection then counts as a use. */
    public boolean hasBeenIdle() {
        return hasBeenIdle;
    }

    /** Records whether the limit for each lock wait of this transaction is known to equal the guard's lock timeout. */
    public void hasLockTimeout(boolean value) {
        hasLockTimeout = value;
    }

    public boolean hasLockTimeout() {
        return hasLockTimeout;
    }

    /** Sets a statement that is pipelined before the COMMIT. Its failure must abort the transaction. */
    public void sendWithCommit(Sql statement) {
        statementBeforeCommit = statement;
    }

    /**
     * Sets a step that restores the session after a rollback. The outcome is settled by then, so a
     * failure closes the connection and does not fail the call.
     */
    public void afterRollback(Mono<Void> step) {
        cleanUp = Mono.defer(() -> monitored.isUnusable() ? Mono.empty() : step)
                .doOnError(e -> monitored.markUnusable())
                .onErrorComplete();
    }

    /** Sends a commit, behind the statement of {@link #sendWithCommit}. */
    public Mono<Reply> sendCommit(String commit) {
        return statementBeforeCommit == null
                ? monitored.send(commit)
                : MonitoredSession.pipeline(monitored.send(statementBeforeCommit), monitored.send(commit));
    }

    /**
     * Runs the guard's own statements during the work. They count at the barrier, so that the transaction ends only
     * after them. {@code cache()} shields them from a cancellation, which would leave their request open.
     */
    public <T> Mono<T> duringWork(Mono<T> statements) {
        return Mono.defer(() -> {
            RequestBarrier.Request request = Objects.requireNonNull(barrier).admit(null);
            return statements.doOnTerminate(request::end).cache();
        });
    }

    /**
     * Begins, runs the body unless the plan skips it, and commits. Any error rolls back, or leaves that to the closing
     * of an unusable connection. A commit whose reply was lost may still have succeeded.
     */
    <T> Mono<T> run(Function<GuardTransaction<C>, Mono<T>> body) {
        monitored.cancellation().subscribe(null, cancelled -> canceller.start());
        return Mono.defer(() -> plan.open().apply(this))
                .onErrorMap(e -> dialect.errors().translateGuardError(plan.description(), Stage.OPEN, e))
                // A failed begin can be retried on another connection. The work must not run twice. (A13)
                .doOnNext(shouldRun -> monitored.forbidRetry())
                .flatMap(shouldRun -> shouldRun ? body.apply(this) : Mono.empty())
                .singleOptional()
                .flatMap(value -> commit().then(Mono.fromSupplier(() -> {
                    reportOutcome(true);
                    return value.orElse(null);
                })))
                .onErrorResume(this::rollBack);
    }

    private void reportOutcome(boolean isCommitted) {
        RequestBarrier ofWork = barrier;
        if (ofWork != null) {
            ofWork.reportOutcome(isCommitted);
        }
    }

    /** Runs the work on a connection proxy that expires with it, and signals after the proxy's last request. */
    public <T> Mono<T> runWork(Function<? super C, ? extends Publisher<? extends T>> work) {
        RequestBarrier barrier =
                new RequestBarrier(plan.description(), monitored.session(), monitored.pendingCalls, true);
        barrier.cancelledIf(monitored::isCancelled);
        this.barrier = barrier;
        barrier.onSql(sql -> inspect(barrier, sql));
        Disposable keepAlives = keepAlive.get();
        Mono<T> value = firstValue(monitored.session().handle(barrier), work);
        // The work gets the subscriber's own Context back, in which its onErrorContinue still applies. (G11)
        return monitored
                .unlessCancelled(value.contextWrite(ignored -> context))
                .materialize()
                .flatMap(end -> {
                    keepAlives.dispose();
                    return afterWork(barrier, end);
                });
    }

    /**
     * Delays the work's outcome until its last request has ended, so that none arrives behind the commit or the
     * rollback. After a failure those requests will be rolled back anyway, so they are interrupted. (E22)
     */
    private <T> Mono<T> afterWork(RequestBarrier barrier, Signal<T> end) {
        Mono<Void> drained = barrier.closeNow();
        hasFailedWork = end.isOnError();
        Throwable failure = hasFailedWork ? end.getThrowable() : barrier.misuse();
        Mono<T> outcome = failure == null ? Mono.justOrEmpty(end.get()) : fail(failure);
        if (OptionalSteps.isNothing(drained)) {
            return outcome;
        }
        if (failure != null) {
            canceller.start();
        }
        return monitored
                .limit(drained)
                .onErrorResume(timeout -> fail(failure == null ? outlasted(timeout) : failure))
                .then(outcome);
    }

    private FencingGuardException outlasted(Throwable timeout) {
        String message = ": a statement outlasted the work, so nothing was committed: " + timeout.getMessage()
                + "; let the work wait for all its statements";
        return new FencingGuardException(Kind.TRANSIENT, plan.description() + message, null);
    }

    /**
     * Commits, unless the call was cancelled or the connection is closed. Cancel
     * requests end first, because a late one could hit the COMMIT. A connection that is found closed now is a transient
     * error, whereas a COMMIT without a reply has an unknown outcome. (E9)
     */
    private Mono<?> commit() {
        hasBeenIdle = !monitored.isRecentlyUsed();
        Mono<Boolean> isConnected = canceller
                .end()
                .then(monitored.pendingCalls.during(monitored.session().isConnected()));
        return isConnected.flatMap(connected -> {
            if (monitored.isCancelled()) {
                return monitored.unlessCancelled(Mono.never());
            }
            if (!connected || monitored.isUnusable()) {
                monitored.markUnusable();
                return Mono.error(FenceErrors.closedBeforeCommit(plan.description()));
            }
            return plan.commit().apply(this).doFirst(monitored::committing);
        });
    }

    /**
     * Commits unless the call was cancelled during the last step. The caller may already know that its lease is lost.
     * (B7)
     */
    public Mono<?> unlessCancelled(Function<GuardTransaction<?>, Mono<?>> commit) {
        return Mono.defer(() -> monitored.isCancelled() ? monitored.unlessCancelled(Mono.never()) : commit.apply(this));
    }

    /**
     * Rolls back and signals the failure. Cancel requests normally end first, so that none hits the ROLLBACK. If the
     * subscriber has cancelled, they continue until its reply, because it can queue behind an abandoned statement.
     */
    private <T> Mono<T> rollBack(Throwable failure) {
        reportOutcome(false);
        return (monitored.isCancelled() ? Mono.<Void>empty() : canceller.end())
                .then(Mono.defer(() -> monitored.isUnusable() ? Mono.empty() : dialect.rollBack(monitored)))
                .then(cleanUp)
                .thenReturn(failure)
                .onErrorResume(e -> Mono.just(notRolledBack(failure, e)))
                .delayUntil(reported -> canceller.end())
                .flatMap(GuardTransaction::fail);
    }

    /**
     * Marks the connection unusable after a failed rollback, and returns the error to report. The server rolls back
     * when the session ends.
     */
    private Throwable notRolledBack(Throwable failure, Throwable error) {
        monitored.markUnusable();
        if (translatesConnectionLoss && hasFailedWork && !canceller.wasSent()) {
            String message = plan.description() + ": connection lost before the commit: " + failure + "; try again";
            return new FencingGuardException(Kind.TRANSIENT, message, failure);
        }
        // a driver can reuse one exception for all lost connections, and it cannot suppress itself
        if (error != failure && !monitored.isCancelled()) {
            failure.addSuppressed(error);
        }
        return failure;
    }

    /** Signals any error, even one that Reactor would throw as fatal. */
    public static <T> Mono<T> fail(Throwable error) {
        return Mono.<T>error(error).hide();
    }
}
