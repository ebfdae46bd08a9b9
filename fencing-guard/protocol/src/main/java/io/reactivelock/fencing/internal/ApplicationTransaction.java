package io.reactivelock.fencing.internal;

import io.reactivelock.FencingToken;
import io.reactivelock.fencing.FencingException;
import io.reactivelock.fencing.FencingGuardException;
import io.reactivelock.fencing.FencingGuardException.Kind;
import io.reactivelock.fencing.StaleTokenException;
import io.reactivelock.fencing.internal.session.RequestBarrier;
import io.reactivelock.fencing.internal.session.SqlSession;
import io.reactivelock.fencing.internal.text.StatementKind;
import io.reactivelock.fencing.internal.text.UserStatement;
import io.reactivelock.fencing.postgresql.FenceErrors.Stage;
import io.reactivelock.shared.internal.FailureReason;
import io.reactivelock.shared.internal.KnownTurns;
import io.reactivelock.shared.internal.TurnState;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import reactor.core.publisher.Mono;
import reactor.core.scheduler.Schedulers;
import reactor.util.Loggers;
import reactor.util.context.Context;
import reactor.util.context.ContextView;

/**
 * One transaction that an application begins and ends itself under fenced leases, or one of its statements in
 * auto-commit. (E23)
 *
 * <p>The transaction enters its resources before its first statement, and is checked before each commit. The guard
 * sends only as part of an application's call, never from a timer, and sets no idle limit: the next holder's advance
 * ends an entered transaction that stays open. {@link TransactionFence} has the statements of each database.
 *
 * <pre>{@code
 * the application          the wrapper calls                             a failure
 * -----------------------  --------------------------------------------  ------------------------------------------
 * sends in auto-commit     beforeAutoCommitStatement, sends, and after                 rolls back the hidden transaction
 * begins                   begin, or open ahead of the first statement   dooms the transaction
 * sends in a transaction   before, sends, and after if it needs that     dooms it: later statements get that error
 * commits                  commit                                        rolls back
 * rolls back or closes     rollBack                                      makes the connection unusable
 * }</pre>
 *
 * <p>{@link #admit} precedes each statement, for the {@linkplain TransactionTurns turns of re-entries}.
 *
 * @param <C> the driver's type of a connection
 */
public final class ApplicationTransaction<C> {

    private static final long MAX_IDLE_MILLIS = 500;

    /** The remedy for a statement that comes after the end of its lease. */
    public static final String BOOKKEEPING = "to record a failure or a cancellation, write inside HeldLock.unfenced on"
            + " JDBC, or with contextWrite(R2dbcFencingGuard::unchecked) on R2DBC";

    /** A transaction only moves forward through these states, and can skip some. */
    private enum State {
        ACTIVE,
        MAY_HAVE_WRITTEN,
        ROLLBACK_ONLY,
        ENDED
    }

    final FencedLeases.Chain<C> chain;
    final CallRunner<C> runner;
    final SessionState sessionState;
    final MonitoredSession<C> monitored;
    private final TransactionFence fence;
    final String description;
    private final TransactionTurns turns = new TransactionTurns();
    private @Nullable FailureAnalyzer analyzer;
    private volatile RequestBarrier barrier;
    private volatile long lastUse = now();
    private volatile State state = State.ACTIVE;
    private volatile @Nullable Throwable rollbackCause;

    /** The Context of the guard's steps. The first step builds it for all, because each change copies a Context. */
    private volatile @Nullable Context guardContext;

    ApplicationTransaction(
            FencedLeases.Chain<C> chain, SessionState sessionState, String description, MonitoredSession<C> monitored) {
        this.chain = chain;
        this.runner = chain.guard().runner;
        this.sessionState = sessionState;
        this.description = description;
        this.monitored = monitored;
        this.barrier = newBarrier(UserStatement.NONE);
        this.fence = chain.guard().fences.transactionFence(monitored, description, chain.tokens(), sessionState);
    }

    /** Returns the next transaction on the same connection, which must be usable. */
    public ApplicationTransaction<C> next() {
        return new ApplicationTransaction<>(chain, sessionState, description, monitored);
    }

    /** Returns monotonic milliseconds. Reactor reads the wall clock for every unit except nanoseconds. */
    private static long now() {
        return TimeUnit.NANOSECONDS.toMillis(Schedulers.immediate().now(TimeUnit.NANOSECONDS));
    }

    /** Returns the gate of the application's requests. The commit and the rollback revoke it. */
    public RequestBarrier barrier() {
        return barrier;
    }

    /** Returns a gate for the requests of one statement, so that {@link #after} can wait for exactly those. */
    public RequestBarrier newBarrier(UserStatement statement) {
        RequestBarrier created = new RequestBarrier(description, monitored.session(), monitored.pendingCalls, false);
        created.cancelledIf(chain::isCancelled);
        created.explainWith(error -> explain(statement, error));
        return created;
    }

    /** Replaces the barrier once its requests have ended. */
    public Mono<Void> renewBarrier() {
        return barrier.close().then(Mono.fromRunnable(() -> barrier = newBarrier(UserStatement.NONE)));
    }

    /** Returns the database-specific part of this transaction. */
    public TransactionFence fence() {
        return fence;
    }

    /** Prevents the commit. Later statements fail with the first cause that was recorded. */
    public synchronized void markRollbackOnly(Throwable cause) {
        if (rollbackCause == null) {
            rollbackCause = cause;
        }
        moveTo(State.ROLLBACK_ONLY);
    }

    /** Returns the error that made the transaction rollback-only, or null. It remains available after the end. */
    public @Nullable Throwable rollbackCause() {
        return rollbackCause;
    }

    public boolean hasEnded() {
        return state == State.ENDED;
    }

    private synchronized void moveTo(State next) {
        if (next.compareTo(state) > 0) {
            state = next;
        }
    }

    public SqlSession<C> session() {
        return monitored.session();
    }

    public boolean isUnusable() {
        return monitored.isUnusable();
    }

    /** Notes that the session could not be restored, so that the guard sends nothing more. */
    public void markUnusable() {
        monitored.markUnusable();
    }

    public Mono<Void> locateSchema() {
        Mono<Void> lookup = runner.fenced.schemas.locate(runner, monitored, sessionState, description);
        return OptionalSteps.isNothing(lookup) ? lookup : guardStep(lookup);
    }

    public Mono<SortedMap<String, FencingToken>> missingTokens(SortedMap<String, FencingToken> tokens) {
        return guardStep(new FenceReader(monitored, fence::highestToken)
                .missing(tokens)
                .onErrorMap(e -> runner.dialect().translateGuardError(description, Stage.OPEN, e)));
    }

    /** Returns a name for the fences that this session uses, if the sessions of its pool use different ones. */
    public String schemaKey() {
        return runner.fenced.schemas.isAmbiguous() ? String.valueOf(sessionState.schema()) : "";
    }

    /** Advances fences on this connection, for an application that must not borrow a second one. */
    public Mono<Void> advance(SortedMap<String, FencingToken> due) {
        return advanceStep(due, fence.advance(due));
    }

    /** Advances like {@link #advance}, and enters the transaction of the driver's next statement. */
    public Mono<Void> open(SortedMap<String, FencingToken> due) {
        return advanceStep(due, fence.open(due));
    }

    /** Runs the application's begin. A refusal surfaces at the first statement, where frameworks do not wrap it. */
    public Mono<Void> begin(Mono<Void> driverCall, BeginOptions options) {
        if (options.setsIsolation()) {
            sessionState.choseLevel(options.isolation() == Isolation.REPEATABLE_READ);
        }
        return guardStep(Mono.defer(() -> fence.begin(monitored.pendingCalls.during(driverCall), options)))
                .onErrorResume(
                        FencingException.class, rejection -> Mono.fromRunnable(() -> markRollbackOnly(rejection)))
                .doOnSuccess(begun -> lastUse = now());
    }

    /** Precedes the rollback at a close. The application has already got the error of a doomed transaction. */
    public void warnOfOpenWrites() {
        if (state == State.MAY_HAVE_WRITTEN && !isUnusable() && !chain.isCancelled()) {
            warnOfRollbackAtClose(description);
        }
    }

    /** Some pools commit at the close, and a program that relies on that must not lose its writes in silence. */
    public static void warnOfRollbackAtClose(String description) {
        Loggers.getLogger(ApplicationTransaction.class)
                .warn(
                        "{}: the connection was closed with an open transaction, which the guard rolls back even if"
                                + " the pool would commit it; commit or roll back before the close",
                        description);
    }

    private Mono<Void> advanceStep(SortedMap<String, FencingToken> due, Mono<Void> advance) {
        Mono<Void> reported = advance;
        for (Map.Entry<String, FencingToken> entry : due.entrySet()) {
            reported = chain.guard().observeAdvance(reported, entry.getKey(), entry.getValue());
            reported = chain.guard().terminateStuckHolderOnTimeout(reported, entry.getKey(), entry.getValue());
        }
        return guardStep(reported);
    }

    /**
     * Throws if the guard cannot fence a statement. Nothing has been sent then, and the transaction goes on.
     *
     * @param isAutoCommitStatement whether the session is in auto-commit
     */
    public void requireCheckable(UserStatement statement, boolean isAutoCommitStatement) {
        String obstacle = fence.obstacle(statement, isAutoCommitStatement);
        if (obstacle != null) {
            throw new FencingGuardException(Kind.PERMANENT, description + ": " + obstacle, null);
        }
    }

    /**
     * Admits a statement to the turns of its re-entries. The caller must subscribe at once. A refusal dooms the
     * transaction, unless that belongs to the code around the turn.
     *
     * @param sender has the leases of the code that sends the statement
     * @param owner the thread of blocking code, or null if the connection belongs to its borrower
     */
    public Mono<Void> admit(
            ContextView sender, UserStatement statement, boolean isAutoCommitStatement, @Nullable Thread owner) {
        if (isAutoCommitStatement && !needsStepAfter(statement, true)) {
            return Mono.empty();
        }
        List<TurnState> senderTurns = chain.turnsIn(sender);
        List<TurnState> ownerTurns = owner == null ? chain.turnsIn(chain.context()) : senderTurns;
        try {
            turns.admit(senderTurns, ownerTurns, statement, isAutoCommitStatement, owner, this);
        } catch (StaleTokenException stale) {
            return chain.guard().observed(Mono.error(stale));
        }
        if (isAutoCommitStatement || !turns.mayBeBehind(senderTurns, statement) || rollbackCause != null) {
            return Mono.empty();
        }
        Mono<Boolean> keepsSnapshot = runner.dialect().keepsSnapshot(monitored, sessionState.chosenLevel());
        return markRollbackOnlyOnError(turns.requireLatest(description, keepsSnapshot))
                .then(failIfRollbackOnly());
    }

    /** Notes that the transaction may have a snapshot from some moment on. */
    public void noteSnapshot(long moment) {
        turns.noteSnapshot(moment);
    }

    private void noteSnapshot(UserStatement statement) {
        if (runner.dialect().mayTakeSnapshot(statement)) {
            turns.noteSnapshot(KnownTurns.moment());
        }
    }

    /** Lets later turns start, because the transaction has ended. */
    public void end() {
        moveTo(State.ENDED);
        turns.end();
    }

    private Throwable noteIfUnknown(Throwable error) {
        if (error != rollbackCause && analyzer().mayHaveCommitted(error)) {
            turns.noteUnknown(error);
        }
        return error;
    }

    /**
     * Prepares a statement for a session in auto-commit. After an error, the caller rolls back.
     *
     * @param stopAutoCommit tells the driver that several statements belong together, if the database needs that
     */
    public Mono<Void> beforeAutoCommitStatement(
            UserStatement statement, SortedMap<String, FencingToken> due, Mono<Void> stopAutoCommit) {
        if (statement.mayWrite()) {
            moveTo(State.MAY_HAVE_WRITTEN);
        }
        if (statement.opens()) {
            noteSnapshot(statement);
        }
        if (statement.isPlain()) {
            return advance(due);
        }
        return isMaintenance(statement)
                ? advanceStep(due, fence.beforeMaintenance(due))
                : advanceStep(due, fence.beforeAutoCommitStatement(statement, due, stopAutoCommit));
    }

    /** No transaction can contain such a statement. It changes no row, so a check that ends before it suffices. */
    private static boolean isMaintenance(UserStatement statement) {
        return statement.isOnly(StatementKind.MAINTENANCE);
    }

    /** Tells whether {@link #after} must follow a statement. */
    public boolean needsStepAfter(UserStatement statement, boolean isAutoCommitStatement) {
        return isAutoCommitStatement
                ? !statement.isPlain() && !isMaintenance(statement)
                : fence.needsStepAfter(statement);
    }

    /**
     * Prepares a statement inside this transaction. Only a rollback may follow a refusal of the guard. The caller
     * must subscribe at once.
     *
     * @param isReadOnly whether the application has declared the transaction read-only
     */
    public Mono<Void> before(UserStatement statement, boolean isReadOnly) {
        lastUse = now();
        if (statement.isOnly(StatementKind.ROLLBACK)) {
            // Even a doomed transaction must be able to roll back, so that it frees its locks.
            return Mono.empty();
        }
        if (statement.mayWrite()) {
            moveTo(State.MAY_HAVE_WRITTEN);
        }
        noteSnapshot(statement);
        Mono<Void> step = OptionalSteps.then(
                failNowIfRollbackOnly(), () -> fence.before(statement, isReadOnly, this::markRollbackOnlyOnError));
        return OptionalSteps.then(step, this::failNowIfRollbackOnly);
    }

    /** Completes unless a step of the guard has failed, which may have happened beside the last statement. */
    public Mono<Void> failIfRollbackOnly() {
        return Mono.defer(this::failNowIfRollbackOnly);
    }

    private Mono<Void> failNowIfRollbackOnly() {
        Throwable failure = rollbackCause;
        return failure == null ? Mono.empty() : Mono.error(failure);
    }

    /**
     * Lets the failure of a step doom the transaction. The application's statement need not wait for the step, so the
     * gate keeps its error for later calls. The step also counts as a request there, so that a commit waits for it.
     */
    private Mono<Void> markRollbackOnlyOnError(Mono<Void> step) {
        Mono<Void> explained =
                step.onErrorResume(e -> analyzer().staleIfTerminated(e).flatMap(Mono::error));
        return Mono.using(
                        () -> barrier.admit(null),
                        request -> guardStep(explained).doOnError(this::markRollbackOnly),
                        RequestBarrier.Request::end)
                .onErrorComplete();
    }

    /** Takes the step after a statement, and emits whether the application has an open transaction afterwards. */
    public Mono<Boolean> after(UserStatement statement, boolean hasFailed) {
        if (monitored.isUnusable()) {
            turns.end();
            return Mono.just(false);
        }
        lastUse = now();
        return Mono.defer(() -> fence.after(statement, hasFailed))
                .onErrorResume(e -> {
                    Throwable reported = noteIfUnknown(translateCommitError(e));
                    return rollBack(Mono.empty()).onErrorComplete().then(Mono.error(reported));
                })
                .flatMap(action -> switch (action) {
                    case STAY -> {
                        if (statement.ends() && !hasFailed && !statement.needsEntry(false)) {
                            turns.restart(); // the text has begun the next transaction
                        }
                        yield Mono.just(true);
                    }
                    case COMMIT ->
                        commit(Mono.empty(), Mono.empty())
                                .onErrorMap(this::translateCommitError)
                                .thenReturn(false);
                    case LEAVE -> rollBack(Mono.empty()).thenReturn(false);
                });
    }

    /** Runs a check that the application asks for. */
    public Mono<Void> runExplicitCheck(Mono<Void> check) {
        return fence.beforeOwnCheck()
                .then(check)
                .onErrorResume(e -> explain(UserStatement.NONE, e).flatMap(Mono::error));
    }

    /** Checks the leases inside a transaction that something else commits next. */
    public Mono<Void> check() {
        return guardStep(Mono.defer(() -> OptionalSteps.then(runner.dialect().learnVersion(monitored), fence::check)));
    }

    public Mono<Void> commit(Mono<Void> driverCommit, Mono<Void> driverRollback) {
        Mono<Void> commit = Mono.defer(() -> {
            Mono<Void> healthy = OptionalSteps.then(barrier.closeNow(), this::failNowIfRollbackOnly);
            Mono<Void> connected = OptionalSteps.then(healthy, this::requireSession);
            return OptionalSteps.then(connected, () -> sendCommit(driverCommit));
        });
        return guardStep(commit.onErrorResume(error -> analyzer().failCommit(error, rollBack(driverRollback))));
    }

    private Mono<Void> sendCommit(Mono<Void> driverCall) {
        sessionState.choseLevel(null);
        Mono<Void> commit =
                fence.commit(monitored.pendingCalls.during(driverCall)).doOnError(this::markIfUnknown);
        if (!turns.exist()) {
            return commit;
        }
        turns.committing();
        return commit.doOnError(this::noteIfUnknown).doOnSuccess(done -> turns.end());
    }

    /** Frameworks translate the driver's exception by its type, so an unknown outcome only adds a marker. (E9) */
    private void markIfUnknown(Throwable error) {
        if (!(error instanceof FencingException) && FencingException.hasUnknownOutcome(translateCommitError(error))) {
            FailureReason.OUTCOME_UNKNOWN.attachTo(error);
        }
    }

    private Mono<Void> requireSession() {
        if (!fence.hasEntered()) {
            return Mono.empty();
        }
        // The time of a slow statement does not count as idle, because a validation after each would add load to a slow
        // server. If the lease has ended, that time may have been a pause of this process, so it does count.
        boolean isRecentlyUsed = now() - lastUse < MAX_IDLE_MILLIS
                || (monitored.pendingCalls.hasCallEndedWithin(MAX_IDLE_MILLIS) && !chain.hasEnded());
        Mono<Boolean> isConnected = isRecentlyUsed
                ? monitored.session().isConnected()
                : monitored.send("SELECT 1").thenReturn(true).onErrorResume(e -> Mono.just(!monitored.isUnusable()));
        return isConnected.flatMap(
                connected -> connected ? Mono.empty() : analyzer().failClosedSession());
    }

    public Mono<Throwable> explain(UserStatement statement, Throwable error) {
        Throwable reason = rollbackCause;
        if (reason != null) {
            return Mono.just(reason);
        }
        Throwable explained = fence.explain(error);
        if (!fence.mayCommit(statement)) {
            return analyzer().staleIfTerminated(explained);
        }
        Mono<Boolean> hasLostSession = analyzer().hasLostSession(explained);
        return hasLostSession.map(isLost -> isLost ? noteIfUnknown(translateCommitError(explained)) : explained);
    }

    private synchronized FailureAnalyzer analyzer() {
        if (analyzer == null) {
            analyzer = new FailureAnalyzer(this);
        }
        return analyzer;
    }

    /** Translates the error of a commit if its connection has ended, so that an unknown outcome shows. */
    public Throwable translateCommitError(Throwable error) {
        Dialect dialect = runner.dialect();
        return !(error instanceof FencingException) && dialect.endsConnection(error)
                ? dialect.translateUserError(description, Stage.COMMIT, error)
                : error;
    }

    /** Revokes the gate, waits for the running requests, and rolls back. After an error, the connection is unusable. */
    public Mono<Void> rollBack(Mono<Void> driverCall) {
        sessionState.choseLevel(null);
        Mono<Void> rollBack = monitored
                .limit(barrier.close())
                .then(Mono.defer(() -> monitored.isUnusable()
                        ? Mono.empty()
                        : monitored.limit(fence.rollBack(monitored.pendingCalls.during(driverCall)))))
                .doOnError(e -> monitored.markUnusable())
                // The server has rolled back with the session, and Spring would report this error instead of the cause.
                .onErrorComplete(runner.dialect()::isLost);
        return turns.exist() ? rollBack.doOnTerminate(turns::end) : rollBack;
    }

    private StaleTokenException withAdvice(StaleTokenException stale) {
        return chain.hasEnded() ? stale.withAdvice("the lease has ended; " + BOOKKEEPING) : stale;
    }

    /** Gives the guard's statements the leases of the borrower, and reports each error once to the observer. */
    <T> Mono<T> guardStep(Mono<T> step) {
        Mono<T> reported = step.onErrorResume(error -> {
            Mono<T> failed = Mono.error(error);
            return (error == rollbackCause ? failed : chain.guard().observed(failed))
                    .onErrorMap(StaleTokenException.class, this::withAdvice);
        });
        // The borrower's Context may contain an onErrorContinue, which must not skip a refusal. (G11)
        Context known = guardContext;
        return known != null
                ? reported.contextWrite(ignored -> known)
                : reported.contextWrite(stopping -> guardContext = stopping)
                        .onErrorStop()
                        .contextWrite(ignored -> chain.context());
    }
}
