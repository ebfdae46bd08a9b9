package io.reactivelock.fencing.internal;

import static io.reactivelock.fencing.FencingGuardException.excerpt;

import io.reactivelock.FencingToken;
import io.reactivelock.fencing.FencingException;
import io.reactivelock.fencing.FencingGuardException;
import io.reactivelock.fencing.FencingGuardException.Kind;
import io.reactivelock.fencing.StaleTokenException;
import io.reactivelock.fencing.internal.session.RequestBarrier;
import io.reactivelock.fencing.internal.session.SqlSession;
import io.reactivelock.fencing.internal.text.StatementKind;
import io.reactivelock.fencing.internal.text.UserStatement;
import io.reactivelock.fencing.postgresql.FenceErrors;
import io.reactivelock.fencing.postgresql.FenceErrors.Stage;
import io.reactivelock.shared.internal.FailureReason;
import io.reactivelock.shared.internal.TurnState;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import reactor.core.publisher.Flux;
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

    /**
     * The silence after which a commit first tests its session. A client may notice the end of its session only when it
     * sends, and if that request were the commit, its outcome would be unknown. (W4)
     */
    private static final long TRUSTED_MILLIS = 500;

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

    private final FencedLeases.Chain<C> chain;
    private final CallRunner<C> runner;
    private final SessionState notes;
    private final MonitoredSession<C> monitored;
    private final TransactionFence fence;
    private final String description;
    private final TransactionTurns turns = new TransactionTurns();
    private @Nullable Mono<StaleTokenException> successor;
    private volatile RequestBarrier barrier;
    private volatile long lastUse = now();
    private volatile State state = State.ACTIVE;
    private volatile @Nullable Throwable rollbackCause;

    /** The Context of the guard's steps. The first step builds it for all, because each change copies a Context. */
    private volatile @Nullable Context ownContext;

    ApplicationTransaction(FencedLeases.Chain<C> chain, C connection, SessionState notes) {
        this(
                chain,
                notes,
                "transaction under lock '" + excerpt(chain.tokens().firstKey()) + "'",
                chain.guard().runner().ofApplication(connection, notes));
    }

    private ApplicationTransaction(
            FencedLeases.Chain<C> chain, SessionState notes, String description, MonitoredSession<C> monitored) {
        this.chain = chain;
        this.runner = chain.guard().runner();
        this.notes = notes;
        this.description = description;
        this.monitored = monitored;
        this.barrier = newBarrier(UserStatement.NONE);
        this.fence = chain.guard().fences().transactionFence(monitored, description, chain.tokens(), notes);
    }

    /** Returns the next transaction on the same connection, which must be usable. */
    public ApplicationTransaction<C> next() {
        return new ApplicationTransaction<>(chain, notes, description, monitored);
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
        RequestBarrier created = new RequestBarrier(description, monitored.session(), monitored.pendingCalls(), false);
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
        return monitored.isUnusable() || monitored.pendingCalls().isGivenUp();
    }

    /** Notes that the session could not be restored, so that the guard sends nothing more. */
    public void markUnusable() {
        monitored.markUnusable();
    }

    /**
     * Finds the guard's schema unless it is known. Call it before the connection's first statement under a lease. A
     * session that may be in another schema by then, or whose transaction has failed, uses that of the pool.
     */
    public Mono<Void> locateSchema() {
        GuardSchemas schemas = runner.fenced().schemas();
        String known = notes.schema() != null ? notes.schema() : schemas.of(monitored.session());
        if (known != null) {
            found(known);
            // The guards of one pool share their schemas, so another one may have asked this session.
            Mono<Void> question = runner.dialect().learnVersion(monitored);
            return OptionalSteps.isNothing(question)
                    ? question
                    : own(question.onErrorMap(e -> runner.dialect().translateGuardError(description, Stage.OPEN, e)));
        }
        Mono<String> ofSession = runner.dialect()
                .locate(monitored)
                .onErrorMap(e -> runner.dialect().translateGuardError(description, Stage.OPEN, e));
        Mono<String> ofPool = Mono.justOrEmpty(schemas.ofPool()).switchIfEmpty(runner.locate(description));
        return own((notes.mayHaveLeftSchema()
                        ? ofPool.switchIfEmpty(ofSession)
                        : ofSession.switchIfEmpty(Mono.justOrEmpty(schemas.ofPool())))
                .doOnNext(schema -> {
                    schemas.record(monitored.session(), schema);
                    found(schema);
                })
                // A failed transaction answers no question, and must still be able to roll back or to recover.
                .onErrorResume(
                        error -> FailureReason.TRANSACTION_ABORTED.isOf(error) && !schemas.isAmbiguous(),
                        aborted -> ofPool.doOnNext(this::found).switchIfEmpty(Mono.error(aborted)))
                .then());
    }

    private void found(String schema) {
        notes.foundSchema(schema);
        monitored.qualifyWith(schema);
    }

    /**
     * Emits the tokens that the fences of this database lack. A lease that has advanced through another pool may have
     * reached the same database, and only the fence can tell. The session must be in auto-commit.
     */
    public Mono<SortedMap<String, FencingToken>> missingTokens(SortedMap<String, FencingToken> tokens) {
        SortedMap<String, FencingToken> lacking = new TreeMap<>();
        return own(Flux.fromIterable(tokens.entrySet())
                        .concatMap(one -> monitored
                                .row(fence.highestToken(one.getKey()))
                                .filter(reply -> !Successors.isOwn(one.getValue(), reply.text()))
                                .doOnNext(other -> lacking.put(one.getKey(), one.getValue())))
                        .onErrorMap(e -> runner.dialect().translateGuardError(description, Stage.OPEN, e))
                        .then())
                .thenReturn(lacking);
    }

    /** Returns a name for the fences that this session uses, if the sessions of its pool use different ones. */
    public String schemaKey() {
        return runner.fenced().schemas().isAmbiguous() ? String.valueOf(notes.schema()) : "";
    }

    /** Advances fences on this connection, for an application that must not borrow a second one. */
    public Mono<Void> advance(SortedMap<String, FencingToken> due) {
        return own(reported(due, fence.advance(due)));
    }

    /** Advances like {@link #advance}, and enters the transaction of the driver's next statement. */
    public Mono<Void> open(SortedMap<String, FencingToken> due) {
        return own(reported(due, fence.open(due)));
    }

    /** Runs the application's begin. A refusal surfaces at the first statement, where frameworks do not wrap it. */
    public Mono<Void> begin(Mono<Void> ofDriver, BeginOptions beginning) {
        if (beginning.setsIsolation()) {
            notes.choseLevel(beginning.isolation() == Isolation.REPEATABLE_READ);
        }
        return own(Mono.defer(() -> fence.begin(monitored.pendingCalls().during(ofDriver), beginning)))
                .onErrorResume(FencingException.class, refusal -> Mono.fromRunnable(() -> markRollbackOnly(refusal)))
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

    private Mono<Void> reported(Map<String, FencingToken> due, Mono<Void> advance) {
        Mono<Void> reported = advance;
        for (Map.Entry<String, FencingToken> one : due.entrySet()) {
            reported = chain.guard().advanced(reported, one.getKey(), one.getValue());
            reported = chain.guard().unblocking(reported, one.getKey(), one.getValue());
        }
        return reported;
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
        List<TurnState> ofSender = chain.turnsIn(sender);
        List<TurnState> owning = owner == null ? chain.turnsIn(chain.context()) : ofSender;
        try {
            turns.admit(ofSender, owning, statement, isAutoCommitStatement, owner, this);
        } catch (StaleTokenException late) {
            return chain.guard().observed(Mono.error(late));
        }
        return !isAutoCommitStatement && turns.mayBeBehind(ofSender, statement) && rollbackCause == null
                ? dooming(turns.requireLatest(
                                description, runner.dialect().keepsSnapshot(monitored, notes.chosenLevel())))
                        .then(failIfRollbackOnly())
                : Mono.empty();
    }

    /** Notes that the transaction may have a snapshot from some moment on. */
    public void noteSnapshot(long moment) {
        turns.noteSnapshot(moment);
    }

    private void noteSnapshot(UserStatement statement) {
        if (runner.dialect().mayTakeSnapshot(statement)) {
            turns.noteSnapshot();
        }
    }

    /** Lets later turns start, because the transaction has ended. */
    public void end() {
        moveTo(State.ENDED);
        turns.end();
    }

    private Throwable noteIfUnknown(Throwable error) {
        if (error != rollbackCause && isMaybeCommitted(error)) {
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
        Mono<Void> step;
        if (statement.isPlain()) {
            step = fence.advance(due);
        } else if (isMaintenance(statement)) {
            step = fence.beforeMaintenance(due);
        } else {
            step = fence.beforeAutoCommitStatement(statement, due, stopAutoCommit);
        }
        return own(reported(due, step));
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
        Mono<Void> step = OptionalSteps.then(doom(), () -> fence.before(statement, isReadOnly, this::dooming));
        return OptionalSteps.then(step, this::doom);
    }

    /** Completes unless a step of the guard has failed, which may have happened beside the last statement. */
    public Mono<Void> failIfRollbackOnly() {
        return Mono.defer(this::doom);
    }

    private Mono<Void> doom() {
        Throwable failure = rollbackCause;
        return failure == null ? Mono.empty() : Mono.error(failure);
    }

    /**
     * Lets the failure of a step doom the transaction. The application's statement need not wait for the step, so the
     * gate keeps its error for later calls. The step also counts as a request there, so that a commit waits for it.
     */
    private Mono<Void> dooming(Mono<Void> step) {
        return Mono.using(
                        () -> barrier.admit(null),
                        request -> own(step.onErrorResume(e -> ofSuccessor(e).flatMap(Mono::error)))
                                .doOnError(this::markRollbackOnly),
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
                .flatMap(sequel -> switch (sequel) {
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
        return own(Mono.defer(() -> OptionalSteps.then(runner.dialect().learnVersion(monitored), fence::check)));
    }

    /** Revokes the gate, waits for the running requests, checks and commits. A failure rolls back. */
    public Mono<Void> commit(Mono<Void> ofDriver, Mono<Void> rollbackOfDriver) {
        return own(Mono.defer(() -> {
                    Mono<Void> healthy = OptionalSteps.then(barrier.closeNow(), this::doom);
                    Mono<Void> connected = OptionalSteps.then(healthy, this::requireSession);
                    return OptionalSteps.then(connected, () -> sendCommit(ofDriver));
                })
                .onErrorResume(error -> rollBack(rollbackOfDriver)
                        .then(Mono.defer(() -> isExplained(error) ? Mono.empty() : compare(monitored)))
                        // Above READ COMMITTED, a changed fence first shows as a conflict, which invites a useless
                        // retry. A stale token replaces that error, unless the commit may have happened.
                        .onErrorComplete(e -> !(e instanceof StaleTokenException) || isMaybeCommitted(error))
                        .then(Mono.error(error))));
    }

    private Mono<Void> sendCommit(Mono<Void> ofDriver) {
        notes.choseLevel(null);
        Mono<Void> commit =
                fence.commit(monitored.pendingCalls().during(ofDriver)).doOnError(this::markIfUnknown);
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

    /**
     * Fails before the commit if the session is gone, as when the next holder has ended it. The caller then knows that
     * nothing was committed. A COMMIT on the dead connection could only report an unknown outcome. (E9)
     */
    private Mono<Void> requireSession() {
        if (!fence.hasEntered()) {
            return Mono.empty();
        }
        // A slow statement is no silence, and a test after each would add to the load of a slow server. Under an ended
        // lease, its time may have been a pause of this process instead.
        boolean isTrusted = now() - lastUse < TRUSTED_MILLIS
                || (monitored.pendingCalls().hasMovedWithin(TRUSTED_MILLIS) && !chain.hasEnded());
        Mono<Boolean> isConnected = isTrusted
                ? monitored.session().isConnected()
                : monitored.send("SELECT 1").thenReturn(true).onErrorResume(e -> Mono.just(!monitored.isUnusable()));
        return isConnected.flatMap(is -> {
            if (is) {
                return Mono.empty();
            }
            monitored.markUnusable();
            return successor()
                    .flatMap(Mono::<Void>error)
                    .then(Mono.error(() -> FenceErrors.closedBeforeCommit(description)));
        });
    }

    /** Emits the error to report for a failed statement. A statement that may have committed is never called stale. */
    public Mono<Throwable> explain(UserStatement statement, Throwable error) {
        Throwable reason = rollbackCause;
        if (reason != null) {
            return Mono.just(reason);
        }
        Throwable explained = fence.explain(error);
        return fence.mayCommit(statement)
                ? hasLostSession(explained)
                        .map(isLost -> isLost ? noteIfUnknown(translateCommitError(explained)) : explained)
                : ofSuccessor(explained);
    }

    /**
     * Replaces the loss of an entered session with a stale token, if a later holder has advanced. That advance ends the
     * session, but the driver only reports a broken connection, which would invite a retry with the same token. (E13)
     */
    private Mono<Throwable> ofSuccessor(Throwable error) {
        return hasLostSession(error)
                .flatMap(isLost -> isLost && fence.hasEntered() ? successor() : Mono.empty())
                .doOnNext(stale -> markRollbackOnly(stale))
                .cast(Throwable.class)
                .defaultIfEmpty(error);
    }

    private Mono<Boolean> hasLostSession(Throwable error) {
        Throwable cause = error instanceof FencingGuardException && error.getCause() != null ? error.getCause() : error;
        return (runner.dialect().isLost(cause) ? monitored.session().hasEnded() : Mono.just(false)).doOnNext(isLost -> {
            if (isLost) {
                monitored.markUnusable();
            }
        });
    }

    /** Looks for a later holder only once, because several statements can fail, and each search needs a connection. */
    private synchronized Mono<StaleTokenException> successor() {
        if (successor == null) {
            successor = Mono.defer(this::findSuccessor).cache();
        }
        return successor;
    }

    /**
     * Reads the fences over another connection, because this one is gone. The answer only improves an error, so the
     * wait is limited, and without an answer the caller reports the lost connection.
     */
    private Mono<StaleTokenException> findSuccessor() {
        if (monitored.pendingCalls().isGivenUp()) {
            return Mono.empty();
        }
        return own(monitored
                        .secondConnection()
                        .withConnection(second -> {
                            second.qualifyWith(notes.schema());
                            return compare(second).onErrorComplete(e -> second.isCancelled());
                        })
                        .timeout(runner.options().lockTimeout())
                        .onErrorComplete(e -> !(e instanceof StaleTokenException)))
                .cast(StaleTokenException.class)
                .onErrorResume(StaleTokenException.class, Mono::just);
    }

    private Mono<Void> compare(MonitoredSession<?> over) {
        return new Successors(chain.tokens()).compare(resource -> over.row(fence.highestToken(resource)));
    }

    /** Translates the error of a commit if its connection has ended, so that an unknown outcome shows. */
    public Throwable translateCommitError(Throwable error) {
        Dialect dialect = runner.dialect();
        return !(error instanceof FencingException) && dialect.endsConnection(error)
                ? dialect.translateUserError(description, Stage.COMMIT, error)
                : error;
    }

    /**
     * Tells whether a look at the fences is pointless after a failed commit: the cause is known, or the link is dead.
     */
    private boolean isExplained(Throwable error) {
        return error == rollbackCause
                || monitored.isUnusable()
                || error instanceof StaleTokenException
                || (error instanceof FencingGuardException own && !own.isTransient());
    }

    private boolean isMaybeCommitted(Throwable error) {
        return error instanceof FencingGuardException own
                ? own.isOutcomeUnknown()
                : runner.dialect().endsConnection(error);
    }

    /** Revokes the gate, waits for the running requests, and rolls back. After an error, the connection is unusable. */
    public Mono<Void> rollBack(Mono<Void> ofDriver) {
        notes.choseLevel(null);
        Mono<Void> rollBack = monitored
                .limit(barrier.close())
                .then(Mono.defer(() -> monitored.isUnusable()
                        ? Mono.empty()
                        : monitored.limit(
                                fence.rollBack(monitored.pendingCalls().during(ofDriver)))))
                .doOnError(e -> monitored.markUnusable())
                // The server has rolled back with the session, and Spring would report this error instead of the cause.
                .onErrorComplete(runner.dialect()::isLost);
        return turns.exist() ? rollBack.doOnTerminate(turns::end) : rollBack;
    }

    private StaleTokenException advised(StaleTokenException stale) {
        return chain.hasEnded() ? stale.withAdvice("the lease has ended; " + BOOKKEEPING) : stale;
    }

    /** Gives the guard's statements the leases of the borrower, and reports each error once to the observer. */
    private Mono<Void> own(Mono<Void> step) {
        Mono<Void> reported = step.onErrorResume(error -> {
            Mono<Void> failed = Mono.error(error);
            return (error == rollbackCause ? failed : chain.guard().observed(failed))
                    .onErrorMap(StaleTokenException.class, this::advised);
        });
        // The borrower's Context may contain an onErrorContinue, which must not skip a refusal. (G11)
        Context known = ownContext;
        return known != null
                ? reported.contextWrite(ofSubscriber -> known)
                : reported.contextWrite(stopping -> ownContext = stopping)
                        .onErrorStop()
                        .contextWrite(ofSubscriber -> chain.context());
    }
}
