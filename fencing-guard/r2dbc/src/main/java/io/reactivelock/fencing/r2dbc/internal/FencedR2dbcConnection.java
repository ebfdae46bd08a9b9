package io.reactivelock.fencing.r2dbc.internal;

import io.r2dbc.spi.Connection;
import io.r2dbc.spi.Statement;
import io.r2dbc.spi.TransactionDefinition;
import io.r2dbc.spi.ValidationDepth;
import io.reactivelock.FencingToken;
import io.reactivelock.Lease;
import io.reactivelock.fencing.FencingException;
import io.reactivelock.fencing.StaleTokenException;
import io.reactivelock.fencing.internal.ApplicationTransaction;
import io.reactivelock.fencing.internal.FencedLeases;
import io.reactivelock.fencing.internal.OptionalSteps;
import io.reactivelock.fencing.internal.SessionState;
import io.reactivelock.fencing.internal.session.RequestBarrier;
import io.reactivelock.fencing.internal.session.Sql;
import io.reactivelock.fencing.internal.text.StatementKind;
import io.reactivelock.fencing.internal.text.UserStatement;
import io.reactivelock.fencing.postgresql.FenceErrors;
import io.reactivelock.fencing.r2dbc.internal.ConnectionState.Begun;
import io.reactivelock.fencing.r2dbc.internal.ConnectionState.Health;
import io.reactivelock.fencing.r2dbc.internal.ConnectionState.Step;
import io.reactivelock.fencing.r2dbc.internal.R2dbcHandle.Origin;
import io.reactivelock.sql.internal.MySqlSessions;
import io.reactivelock.sql.internal.ReplyTimeouts;
import io.reactivelock.sql.internal.drivers.PooledConnections;
import io.reactivelock.sql.internal.drivers.R2dbcDrivers;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.reactivestreams.Publisher;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;
import reactor.util.context.Context;

/**
 * A connection that an application has borrowed under fenced leases. Its requests take turns in the order of their
 * subscriptions, and each asks the driver in its turn whether a transaction is open.
 *
 * <pre>
 * request                                        keeps its turn until
 * ---------------------------------------------  ------------------------------------------------------
 * a statement in a transaction, or a plain read  it has been handed to the driver, so statements pipeline
 * a write in auto-commit, or a text that begins  the guard has read its results, and has committed or
 * or ends a transaction                          has asked the driver what became of the transaction
 * several bindings or texts of that kind         {@link Series} passes it on, as the driver would
 * a begin, a commit, a rollback, the close       the reply, even after a cancel
 * </pre>
 *
 * <p>A write that is subscribed during a rollback is refused, unless a new transaction begins before it. It belongs to
 * work that has been cancelled, and would otherwise commit by itself. Every request after the close is refused.
 * {@link ConnectionState} has the states and their transitions.
 */
final class FencedR2dbcConnection {
    private final Connection real;
    private final FencedLeases.Chain<Connection> chain;
    private final SessionState notes = new SessionState();
    private final RequestQueue turns = new RequestQueue();
    private final ConnectionState state;
    private final AtomicInteger rollbacks = new AtomicInteger();
    private final Mono<Void> closing = Mono.defer(this::closeOnce).cache();
    private final Abandonment abandonment = new Abandonment();
    private final boolean isOfFramework;
    private volatile boolean isClosed;
    private volatile boolean isCancelled;

    /** Whether the close has had its turn. The connection may then have another user, so no later turn sends. (G7) */
    private volatile boolean isReleased;

    /** Changed only in a turn. */
    private volatile ApplicationTransaction<Connection> current;

    /**
     * @param firstLook the timer of {@link Abandonment}, if the borrower is a framework that can lose the connection
     */
    FencedR2dbcConnection(Connection real, FencedLeases.Chain<Connection> chain, @Nullable ReplyTimeouts firstLook) {
        this.real = real;
        this.chain = chain;
        this.isOfFramework = firstLook != null;
        this.current = chain.on(real, notes);
        this.state = new ConnectionState(
                session().pool().isMySql() && !PooledConnections.unwrap(real).isAutoCommit());
        notes.inherit(state.begun() == Begun.UNKNOWN);
        if (firstLook != null) {
            abandonment.track(
                    firstLook,
                    chain.tokens().firstKey(),
                    () -> state.step() != Step.NONE || !gate().isIdle(),
                    chain::hasEnded,
                    closing);
        }
    }

    /** Advances the fences that this database lacks, before the borrower gets the connection. */
    Mono<Void> follow(SortedMap<String, FencingToken> tokens) {
        return inTurn(() -> usable().then(Mono.defer(() -> current.missingTokens(tokens)))
                .flatMap(current::advance)
                .onErrorResume(
                        e -> current.rollBack(Mono.empty()).onErrorComplete().then(Mono.error(e))));
    }

    boolean has(FencingToken token) {
        return chain.tokens().containsValue(token);
    }

    Connection real() {
        return real;
    }

    /** Notes that the application gets an object of the driver without a wrapper. */
    @Nullable
    Object exposing(@Nullable Object ofDriver) {
        notes.expose();
        return ofDriver;
    }

    RequestBarrier gate() {
        return current.barrier();
    }

    R2dbcSession session() {
        return (R2dbcSession) current.session();
    }

    UserStatement read(UserStatement earlier, @Nullable Object sql) {
        return chain.guard().read(earlier, String.valueOf(sql));
    }

    Statement create(String sql) {
        return real.createStatement(sql);
    }

    boolean isAutoCommit() {
        return state.step() == Step.HIDDEN_TRANSACTION
                || PooledConnections.unwrap(real).isAutoCommit();
    }

    /** Answers the application. After a deadlock, only the guard still keeps auto-commit off. */
    boolean showsAutoCommit() {
        return current.fence().isUndone() || isAutoCommit();
    }

    /** A begin that the guard has refused leaves the driver in auto-commit. */
    private boolean isInTransaction() {
        return !isAutoCommit() || (state.hasBegun() && current.rollbackCause() != null);
    }

    /** Sends a request of a statement, a batch or the connection. */
    Flux<Object> send(UserRequest request) {
        return send(request, turns);
    }

    private Flux<Object> send(UserRequest request, RequestQueue queue) {
        return send(
                request,
                queue,
                () -> OptionalSteps.then(usableFor(request.statement()), () -> {
                    Boolean autoCommit = request.statement().autoCommit();
                    return autoCommit == null || changesNothing(autoCommit)
                            ? Mono.empty()
                            : switchAutoCommit(autoCommit);
                }));
    }

    /** Each driver begins a transaction for a savepoint. r2dbc-mariadb decides that when it builds the request. */
    Flux<Object> createSavepoint(String name) {
        Publisher<Void> request = Mono.defer(() -> Mono.from(real.createSavepoint(name)));
        return send(
                new UserRequest(real, request, UserStatement.JOINING),
                turns,
                () -> OptionalSteps.then(
                        afterDeadlock(), () -> state.hasBegun() && isInTransaction() ? usable() : beginNow(null)));
    }

    /** A driver keeps the level of the open transaction apart from that of its session. */
    Flux<Object> setIsolation(Publisher<?> request) {
        return send(
                new UserRequest(real, request, UserStatement.NONE.then(StatementKind.MODE)),
                turns,
                () -> OptionalSteps.then(afterDeadlock(), () -> usableFor(UserStatement.NONE))
                        .doOnSuccess(ready -> {
                            if (isInTransaction()) {
                                current.fence().endThroughDriver();
                            }
                        }));
    }

    /** A part in the turn of its series is older than any rollback or close that waits for that turn. */
    private Flux<Object> send(UserRequest request, RequestQueue queue, Supplier<Mono<Void>> prepare) {
        Mono<Flux<Object>> routed = Mono.create(sink -> {
            boolean isBehindRollback = queue == turns && rollbacks.get() > 0;
            new QueuedRequest(sink).start(queue, turn -> {
                if (isReleased || (isBehindRollback && request.statement().mayWrite() && !state.hasBegun())) {
                    throw gate().late();
                }
                return OptionalSteps.then(prepare.get(), () -> route(harmless(request), turn));
            });
        });
        return (queue == turns ? unlessClosed(routed) : routed).flatMapMany(Function.identity());
    }

    /** The guard has turned auto-commit off for the transaction, so a text that turns it on would commit unchecked. */
    private UserRequest harmless(UserRequest request) {
        if (!request.statement().turnsAutoCommitOn() || !changesNothing(true)) {
            return request;
        }
        Statement nothing = create(MySqlSessions.NO_EFFECT);
        return new UserRequest(nothing, nothing.execute(), UserStatement.NONE);
    }

    private <T> Mono<T> unlessClosed(Mono<T> request) {
        return Mono.defer(() -> {
            abandonment.noteUse();
            return isClosed ? Mono.error(gate().late()) : request;
        });
    }

    private boolean isBroken() {
        return state.health() == Health.BROKEN;
    }

    /** A request can lose a race with the close after {@link #unlessClosed}, and then has its turn behind it. */
    private Mono<Void> inTurn(Supplier<Mono<Void>> step) {
        return turns.run(() -> isReleased ? Mono.error(gate().late()) : step.get());
    }

    private Mono<Void> usable() {
        return usableFor(UserStatement.JOINING);
    }

    private Mono<Void> usableFor(UserStatement next) {
        return isBroken()
                ? current.failIfRollbackOnly()
                        .then(Mono.error(() -> FenceErrors.closedBeforeCommit("statement under a lock")))
                : OptionalSteps.then(learnMode(), () -> precedesSnapshot(next) ? Mono.empty() : current.locateSchema());
    }

    /**
     * On PostgreSQL, the guard's question for its schema would take the snapshot of a transaction from before the loan,
     * and so fix its isolation level. The question can wait while the guard has no step of its own to send.
     */
    private boolean precedesSnapshot(UserStatement next) {
        return !next.needsEntry(false)
                && !next.ends()
                && !next.has(StatementKind.TABLE_LOCK)
                && !next.has(StatementKind.SCHEMA)
                && !session().pool().isMySql()
                && isInTransaction();
    }

    private Mono<Void> learnMode() {
        return state.begun() != Begun.UNKNOWN
                ? Mono.empty()
                : ofDriver(session().send(Sql.of("SELECT @@autocommit + 0")))
                        .doOnNext(reply -> noteMode(
                                "1".equals(String.valueOf(reply.rows().get(0).get(0)))))
                        .then();
    }

    /** An error carries no status, so the driver may only now have learnt that its transaction is over. */
    private void noteMode(boolean isSessionAutoCommit) {
        state.onMode(isSessionAutoCommit && !isAutoCommit());
        if (state.hasBegun()) {
            current.fence().adoptFromAutoCommit();
        }
    }

    /** Takes the guard's steps before a statement, and hands its request over. */
    private Mono<Void> route(UserRequest request, QueuedRequest turn) {
        ApplicationTransaction<Connection> transaction = current;
        UserStatement statement = request.statement();
        boolean isAutoCommitStatement = !isInTransaction();
        transaction.requireCheckable(statement, isAutoCommitStatement);
        if (transaction.needsStepAfter(statement, isAutoCommitStatement)) {
            return turn.handOver(
                    request.parts().isEmpty()
                            ? RequestWithStepAfter.run(
                                    session(), turn, () -> steps(statement, turn), request, isAutoCommitStatement)
                            : Series.run(request.parts(), Driver.of(session()), turn, turns, this::send));
        }
        Flux<Object> gated = R2dbcHandle.gated(
                request.owner(),
                request.publisher(),
                transaction.barrier(),
                session(),
                request.isBound() && !session().pool().isMySql() ? Origin.APPLICATION_WHEN_READ : Origin.APPLICATION,
                !request.parts().isEmpty());
        Mono<Void> before = isAutoCommitStatement
                ? transaction.beforeAutoCommitStatement(statement, new TreeMap<>(), Mono.empty())
                : OptionalSteps.then(
                        transaction.admit(turn.context(), statement, false, null),
                        () -> transaction.before(statement, state.isReadOnly()));
        return OptionalSteps.then(before, () -> {
            notes.sending(statement);
            return turn.handOver(request.parts().isEmpty() ? gated : gated.concatWith(Mono.defer(this::afterSeries)));
        });
    }

    /** r2dbc-mariadb sends the rest of a series even after a deadlock, and the bare session commits that rest. */
    private Mono<Void> afterSeries() {
        return current.fence().isUndone() && !isClosed ? inTurn(this::afterDeadlock) : Mono.empty();
    }

    /** Returns to auto-commit if a deadlock has done that to the bare session. Statements behind it may have run. */
    private Mono<Void> afterDeadlock() {
        return current.fence().isUndone() ? commitUnlessLost() : Mono.empty();
    }

    /** In auto-commit, a statement gets a transaction of its own. */
    private GuardSteps steps(UserStatement statement, QueuedRequest turn) {
        boolean isAutoCommitStatement = !isInTransaction();
        ApplicationTransaction<Connection> transaction = isAutoCommitStatement ? chain.on(real, notes) : current;
        return new GuardSteps(
                transaction,
                statement,
                turn.context(),
                isAutoCommitStatement,
                state,
                notes,
                Mono.defer(this::failIfLost),
                staysOpen -> adoptOrForget(transaction, staysOpen));
    }

    private Mono<Void> failIfLost() {
        return Flux.fromStream(() -> chain.context().stream().map(Map.Entry::getValue))
                .ofType(Lease.class)
                .filter(lease -> has(lease.token()))
                .concatMap(Lease::failIfLost)
                .then();
    }

    /** Adopts a transaction that a text has begun, or forgets one that a text has ended. */
    private Mono<Void> adoptOrForget(ApplicationTransaction<Connection> transaction, boolean staysOpen) {
        if (transaction == current) {
            return staysOpen ? Mono.empty() : openNext();
        }
        if (staysOpen) {
            gate().close().subscribe();
            current = transaction;
            state.onBegin(false, false);
        }
        return Mono.empty();
    }

    Mono<Void> ownCheck(Function<Connection, Mono<Void>> check) {
        Mono<Void> onReal = check.apply(real);
        return unlessClosed(inTurn(() -> usable().then(Mono.defer(() -> isInTransaction()
                ? current.before(UserStatement.JOINING, state.isReadOnly()).then(current.runExplicitCheck(onReal))
                : onReal))));
    }

    Mono<Void> begin(@Nullable TransactionDefinition definition) {
        return unlessClosed(inTurn(() -> OptionalSteps.then(afterDeadlock(), () -> beginNow(definition))));
    }

    private Mono<Void> beginNow(@Nullable TransactionDefinition definition) {
        if (isBroken()) {
            return usable();
        }
        // r2dbc-mariadb decides here whether it sends a BEGIN, and would later count the guard's requests.
        Mono<Void> ofDriver =
                Mono.from(definition == null ? real.beginTransaction() : real.beginTransaction(definition));
        return OptionalSteps.then(usableFor(UserStatement.NONE), () -> {
            state.onBegin(isInTransaction(), Definitions.asksReadOnly(definition));
            return current.begin(ofDriver, Definitions.beginning(definition, state.isReadOnly()));
        });
    }

    /** A commit that must wait for earlier requests does not begin if a lease is lost during that wait. */
    Mono<Void> commit() {
        return unlessClosed(Mono.defer(() -> {
            boolean isQueued = (!turns.isFree() || !gate().isIdle()) && !chain.hasEnded();
            return inTurn(() -> isQueued ? commitUnlessLost() : commitNow());
        }));
    }

    private Mono<Void> commitUnlessLost() {
        return gate().close()
                .then(failIfLost())
                .doOnError(current::markRollbackOnly)
                .onErrorComplete()
                .then(Mono.defer(this::commitNow));
    }

    private Mono<Void> commitNow() {
        if (isBroken()) {
            return usable();
        }
        return endNow(
                state.hasBegun() || isInTransaction()
                        ? OptionalSteps.then(
                                OptionalSteps.then(learnMode(), current::locateSchema),
                                () -> current.commit(commitOfDriver(), rollbackOfDriver()))
                        : gate().close().then(ofDriver(commitOfDriver())));
    }

    Mono<Void> rollBack() {
        Mono<Void> rollback = unlessClosed(Mono.defer(() -> {
            rollbacks.incrementAndGet();
            return inTurn(() -> Mono.defer(
                            () -> isBroken() ? Mono.<Void>empty() : endNow(current.rollBack(rollbackOfDriver())))
                    .doOnTerminate(rollbacks::decrementAndGet));
        }));
        // The application's own cleanup can follow the close that its cancellation has started.
        return Mono.defer(() -> isCancelled ? closing : rollback);
    }

    private Mono<Void> endNow(Mono<Void> end) {
        return end.onErrorResume(e -> openNext().then(Mono.error(e))).then(Mono.defer(this::openNext));
    }

    /** An unusable transaction stays, so that later statements get the error that has doomed it. */
    private Mono<Void> openNext() {
        Begun ended = state.begun();
        state.onEnd(hasFailedEntry(), current.isUnusable());
        current.end();
        if (isBroken()) {
            return Mono.empty();
        }
        notes.inherit(false);
        current = current.next();
        return ended == Begun.TURNED_MANUAL ? ofDriver(real.setAutoCommit(false)) : Mono.empty();
    }

    private boolean hasFailedEntry() {
        Throwable failure = current.rollbackCause();
        return failure instanceof StaleTokenException
                || (failure != null && !session().pool().isMySql());
    }

    Mono<Void> setAutoCommit(boolean value) {
        return unlessClosed(inTurn(() ->
                OptionalSteps.then(learnMode(), () -> changesNothing(value) ? Mono.empty() : switchAutoCommit(value))));
    }

    /** MySQL keeps the mode during a begun transaction, so turning it on again commits nothing. */
    private boolean changesNothing(boolean autoCommit) {
        return autoCommit && state.hasSuspendedAutoCommit() && session().pool().isMySql();
    }

    /**
     * Turning auto-commit on commits the open transaction. On MySQL, the guard turns it on again at the end of a begun
     * transaction, unless the application has turned it off meanwhile.
     */
    private Mono<Void> switchAutoCommit(boolean value) {
        state.onAutoCommit(value, session().pool().isMySql());
        if (state.begun() == Begun.TURNED_MANUAL) {
            current.fence().stayManual();
        }
        // PostgreSQL's driver begins a transaction here, and a lookup inside it would take its snapshot
        Mono<Void> first = value ? commitForAutoCommit() : usableFor(UserStatement.NONE);
        return first.then(Mono.defer(() -> ofDriver(real.setAutoCommit(value))));
    }

    private Mono<Void> commitForAutoCommit() {
        return isInTransaction()
                ? commitNow().doOnError(FencingException.class, refusal -> state.onRejectedCleanup())
                : Mono.empty();
    }

    /** r2dbc-mariadb counts its connection as open until the server has closed it. */
    Mono<Boolean> validate(ValidationDepth depth) {
        return Mono.defer(() -> isClosed ? Mono.just(false) : ofDriver(real.validate(depth)));
    }

    Mono<Void> close() {
        return closing;
    }

    /** Closes this connection in place of its pool. One without a pool stays open, unless a framework would leak it. */
    Mono<Void> closeAfterCancel() {
        isCancelled = isOfFramework || !R2dbcDrivers.isDriverObject(real);
        return isCancelled ? closing : Mono.empty();
    }

    /** Interrupts the running statement, unless that can belong to the connection's next user. */
    Mono<Void> cancelRequest(Publisher<?> ofDriver) {
        return Mono.defer(() -> isClosed ? Mono.empty() : Mono.from(ofDriver).then());
    }

    /** Rolls back an open transaction, which a pool would pass on after a cancelled begin. */
    private Mono<Void> closeOnce() {
        isClosed = true;
        abandonment.stop();
        // After a commit nothing is left to wait for, and no later request can start.
        if (turns.runIfFree(() -> isReleased = true)
                && !needsRollback()
                && OptionalSteps.isNothing(gate().closeNow())) {
            return release(isUnusable());
        }
        Mono<Void> cleaned = turns.run(() -> {
            isReleased = true;
            return needsRollback() ? rollBackAtClose() : gate().close();
        });
        return chain.timeouts()
                .limit(cleaned)
                .then(Mono.fromSupplier(this::isUnusable))
                .onErrorReturn(true)
                .flatMap(this::release);
    }

    private Mono<Void> rollBackAtClose() {
        if (!isCancelled) {
            current.warnOfOpenWrites();
        }
        return current.rollBack(rollbackOfDriver());
    }

    private boolean needsRollback() {
        return !isBroken() && (state.hasBegun() || isInTransaction());
    }

    private boolean isUnusable() {
        return state.health() != Health.GOOD || hasFailedEntry() || current.isUnusable();
    }

    private Mono<Void> release(boolean isUnusable) {
        isReleased = true; // a close that has timed out has not had its turn
        if (turns.isFree()) { // a commit that outlasts the close ends its turns itself
            current.end();
        }
        return Mono.create(sink -> PooledConnections.release(
                real, isUnusable, chain.timeouts(), Context.of(sink.contextView()), sink::success));
    }

    private <T> Mono<T> ofDriver(Publisher<T> request) {
        return gate().pendingCalls().during(Mono.from(request));
    }

    private Mono<Void> commitOfDriver() {
        return Mono.defer(() -> Mono.from(real.commitTransaction()));
    }

    private Mono<Void> rollbackOfDriver() {
        return Mono.defer(() -> Mono.from(real.rollbackTransaction()));
    }
}
