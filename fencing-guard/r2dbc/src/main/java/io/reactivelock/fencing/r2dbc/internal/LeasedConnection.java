package io.reactivelock.fencing.r2dbc.internal;

import io.r2dbc.spi.Batch;
import io.r2dbc.spi.Connection;
import io.r2dbc.spi.Statement;
import io.r2dbc.spi.TransactionDefinition;
import io.r2dbc.spi.ValidationDepth;
import io.reactivelock.FencingToken;
import io.reactivelock.fencing.internal.ApplicationTransaction;
import io.reactivelock.fencing.internal.Beginning;
import io.reactivelock.fencing.internal.FencedLeases;
import io.reactivelock.fencing.internal.Gate;
import io.reactivelock.fencing.internal.OptionalSteps;
import io.reactivelock.fencing.internal.SessionNotes;
import io.reactivelock.fencing.internal.StatementKind;
import io.reactivelock.fencing.internal.UserStatement;
import io.reactivelock.fencing.postgresql.FenceErrors;
import io.reactivelock.sql.internal.PooledConnections;
import io.reactivelock.sql.internal.ReplyTimeouts;
import java.time.Duration;
import java.util.Objects;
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
 * a write in auto-commit, or a text that begins  its results have ended, and the guard has committed or
 * or ends a transaction                          has asked the driver what became of the transaction
 * a begin, a commit, a rollback, the close       the reply, even after a cancel
 * </pre>
 *
 * <p>A statement that is subscribed during a commit or a rollback, or after the close, is refused. It belongs to work
 * that has been cancelled, and would otherwise commit by itself.
 */
final class LeasedConnection {
    private final Connection real;
    private final FencedLeases.Chain<Connection> chain;
    private final SessionNotes notes = new SessionNotes();
    private final TurnQueue turns = new TurnQueue();
    private final AtomicInteger endings = new AtomicInteger();
    private final Mono<Void> closing = Mono.defer(this::closeOnce).cache();
    private final Abandonment abandonment = new Abandonment();
    private volatile boolean isClosed;

    // Changed only in a turn
    private volatile ApplicationTransaction<Connection> current;
    private volatile boolean hasBegun;
    private volatile boolean hasLeftAutoCommit;
    private volatile boolean isReadOnly;
    private volatile boolean isWatching;
    private volatile boolean isHiding;
    private volatile boolean staysManual;
    private volatile boolean isBroken;

    /**
     * Whether a statement has run into a failed entry. After an error of a cursor, r2dbc-postgresql can give each later
     * reply to the wrong request, so the pool does not get this connection back.
     */
    private volatile boolean isSuspect;

    /**
     * @param firstLook the timer of {@link Abandonment}, if the borrower is a framework that can lose the connection
     */
    LeasedConnection(Connection real, FencedLeases.Chain<Connection> chain, @Nullable ReplyTimeouts firstLook) {
        this.real = real;
        this.chain = chain;
        this.current = chain.on(real, notes);
        if (firstLook != null) {
            abandonment.watch(
                    firstLook,
                    chain.tokens().firstKey(),
                    () -> isWatching || !gate().isIdle(),
                    chain::hasEnded,
                    closing);
        }
    }

    /** Advances the fences that this database lacks, before the borrower gets the connection. */
    Mono<Void> follow(SortedMap<String, FencingToken> tokens) {
        return turns.run(() -> usable().then(Mono.defer(() -> current.lacking(tokens)))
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

    Gate gate() {
        return current.gate();
    }

    R2dbcSession session() {
        return (R2dbcSession) current.session();
    }

    UserStatement read(UserStatement earlier, @Nullable Object sql) {
        return chain.guard().read(earlier, String.valueOf(sql));
    }

    boolean isAutoCommit() {
        return isHiding || PooledConnections.bare(real).isAutoCommit();
    }

    /** A begin that the guard has refused leaves the driver in auto-commit. */
    private boolean isInTransaction() {
        return !isAutoCommit() || (hasBegun && gate().failure() != null);
    }

    /** Sends a request of a statement, a batch or the connection. */
    Flux<Object> send(Object owner, Publisher<?> request, UserStatement statement) {
        return send(owner, request, statement, () -> {
            Boolean autoCommit = statement.autoCommit();
            return autoCommit == null ? Mono.empty() : switchAutoCommit(autoCommit);
        });
    }

    /** Each driver begins a transaction for a savepoint. r2dbc-mariadb decides that when it builds the request. */
    Flux<Object> createSavepoint(String name) {
        Publisher<Void> request = Mono.defer(() -> Mono.from(real.createSavepoint(name)));
        return send(
                real,
                request,
                UserStatement.JOINING,
                () -> hasBegun && isInTransaction() ? Mono.empty() : beginNow(null));
    }

    /** A driver keeps the level of the open transaction apart from that of its session. */
    Flux<Object> setIsolation(Publisher<?> request) {
        return send(
                real,
                request,
                UserStatement.NONE.then(StatementKind.MODE),
                () -> Mono.fromRunnable(() -> {
                    if (isInTransaction()) {
                        current.endThroughDriver();
                    }
                }));
    }

    private Flux<Object> send(Object owner, Publisher<?> request, UserStatement statement, Supplier<Mono<Void>> first) {
        Mono<Flux<Object>> routed = Mono.create(sink -> new RequestInTurn(sink).start(turns, turn -> {
            Mono<Void> ready = OptionalSteps.then(usable(), first);
            return OptionalSteps.then(ready, () -> route(owner, request, statement, turn));
        }));
        return unlessEnding(routed).flatMapMany(Function.identity());
    }

    private <T> Mono<T> unlessEnding(Mono<T> request) {
        return Mono.defer(() -> {
            abandonment.noteUse();
            return endings.get() > 0 ? Mono.error(gate().late()) : request;
        });
    }

    private Mono<Void> usable() {
        return isBroken
                ? current.unlessDoomed()
                        .then(Mono.error(() -> FenceErrors.closedBeforeCommit("statement under a lock")))
                : current.locate();
    }

    /** Takes the guard's steps before a statement, and hands its request over. */
    private Mono<Void> route(Object owner, Publisher<?> request, UserStatement statement, RequestInTurn turn) {
        ApplicationTransaction<Connection> transaction = current;
        boolean isAlone = !isInTransaction();
        transaction.requireCheckable(statement, isAlone);
        if (transaction.watches(statement, isAlone)) {
            WatchedRequest.Steps steps = body -> turn.keepingTurn(watched(statement, body));
            return turn.handOver(
                    owner instanceof Statement || owner instanceof Batch
                            ? WatchedRequest.results(this, steps, owner, request, statement)
                            : WatchedRequest.values(this, steps, owner, request, statement));
        }
        Flux<Object> gated =
                R2dbcHandle.gated(owner, request, transaction.gate(), session(), statement.has(StatementKind.SERIES));
        Mono<Void> before = isAlone
                ? transaction.beforeAlone(statement, new TreeMap<>(), Mono.empty())
                : transaction.before(statement, isReadOnly);
        return OptionalSteps.then(before, () -> {
            notes.sending(statement);
            return turn.handOver(gated);
        });
    }

    /** Runs a statement between the guard's steps. In auto-commit, it gets a transaction of its own. */
    private Mono<Void> watched(UserStatement statement, Function<Gate, Mono<Void>> body) {
        boolean isAlone = !isInTransaction();
        ApplicationTransaction<Connection> transaction = isAlone ? chain.on(real, notes) : current;
        Gate gate = transaction.newGate(statement);
        isWatching = true;
        isHiding = isAlone;
        Mono<Void> before = isAlone
                ? transaction
                        .locate()
                        .then(Mono.defer(() -> transaction.beforeAlone(statement, new TreeMap<>(), Mono.empty())))
                        .onErrorResume(e -> transaction
                                .rollBack(Mono.empty())
                                .onErrorComplete()
                                .then(Mono.error(e)))
                : transaction
                        .before(statement, isReadOnly)
                        .then(statement.ends() ? Mono.defer(transaction::renewGate) : Mono.empty());
        Mono<Void> after = gate.close()
                .then(Mono.defer(() -> transaction.after(statement, gate.hasFailedRequest())))
                .onErrorResume(e -> follow(transaction, false).then(Mono.error(e)))
                .flatMap(staysOpen -> follow(transaction, staysOpen));
        return before.then(Mono.defer(() -> {
                    notes.sending(statement);
                    return body.apply(gate)
                            .onErrorResume(e -> after.onErrorComplete().then(Mono.error(e)))
                            .then(after);
                }))
                .doOnTerminate(() -> {
                    isBroken |= transaction.isUnusable();
                    isHiding = false;
                    isWatching = false;
                });
    }

    /** Adopts a transaction that a text has begun, or forgets one that a text has ended. */
    private Mono<Void> follow(ApplicationTransaction<Connection> transaction, boolean staysOpen) {
        if (transaction == current) {
            return staysOpen ? Mono.empty() : openNext();
        }
        if (staysOpen) {
            gate().close().subscribe();
            current = transaction;
            hasBegun = true;
            hasLeftAutoCommit = true;
        }
        return Mono.empty();
    }

    /** Reads a result after its turn. r2dbc-postgresql sends a bound statement only then, so it needs a new turn. */
    Flux<Object> readLate(Object result, Publisher<?> request, UserStatement statement) {
        return session().pool().isMySql() || statement.boundary() != null
                ? Flux.from(request)
                : send(result, request, statement);
    }

    Mono<Void> ownCheck(Function<Connection, Mono<Void>> check) {
        Mono<Void> onReal = check.apply(real);
        return unlessEnding(turns.run(() -> usable().then(Mono.defer(() -> isInTransaction()
                ? current.before(UserStatement.JOINING, isReadOnly).then(current.ownCheck(onReal))
                : onReal))));
    }

    Mono<Void> begin(@Nullable TransactionDefinition definition) {
        return unlessEnding(turns.run(() -> OptionalSteps.then(usable(), () -> beginNow(definition))));
    }

    private Mono<Void> beginNow(@Nullable TransactionDefinition definition) {
        boolean asksReadOnly =
                definition != null && Boolean.TRUE.equals(definition.getAttribute(TransactionDefinition.READ_ONLY));
        isReadOnly = isInTransaction() ? isReadOnly : asksReadOnly;
        hasLeftAutoCommit |= !isInTransaction();
        hasBegun = true;
        // r2dbc-mariadb decides here whether it sends a BEGIN, and would count the guard's requests if it decided later
        Mono<Void> ofDriver =
                Mono.from(definition == null ? real.beginTransaction() : real.beginTransaction(definition));
        boolean setsIsolation =
                definition != null && definition.getAttribute(TransactionDefinition.ISOLATION_LEVEL) != null;
        return current.begin(
                ofDriver,
                new Beginning(!asksReadOnly && !setsIsolation && isPlain(definition), isReadOnly, setsIsolation));
    }

    /** A driver's own type of definition can have further attributes. */
    private static boolean isPlain(@Nullable TransactionDefinition definition) {
        return definition == null
                || (definition.getClass().getName().startsWith("org.springframework.")
                        && Objects.requireNonNullElse(
                                        definition.getAttribute(TransactionDefinition.LOCK_WAIT_TIMEOUT), Duration.ZERO)
                                .isZero());
    }

    Mono<Void> commit() {
        return end(this::commitNow);
    }

    private Mono<Void> commitNow() {
        if (isBroken) {
            return usable();
        }
        return endNow(
                hasBegun || isInTransaction()
                        ? OptionalSteps.then(
                                current.locate(), () -> current.commit(commitOfDriver(), rollbackOfDriver()))
                        : gate().close().then(ofDriver(commitOfDriver())));
    }

    Mono<Void> rollBack() {
        return end(() -> isBroken ? Mono.empty() : endNow(current.rollBack(rollbackOfDriver())));
    }

    private Mono<Void> end(Supplier<Mono<Void>> step) {
        return Mono.defer(() -> {
            abandonment.noteUse();
            if (isClosed) {
                return Mono.error(gate().late());
            }
            endings.incrementAndGet();
            return turns.run(() -> Mono.defer(step).doOnTerminate(endings::decrementAndGet));
        });
    }

    private Mono<Void> endNow(Mono<Void> end) {
        return end.onErrorResume(e -> openNext().then(Mono.error(e))).then(Mono.defer(this::openNext));
    }

    /** An unusable transaction stays, so that later statements get the error that has doomed it. */
    private Mono<Void> openNext() {
        boolean turnsManual = staysManual;
        hasBegun = false;
        hasLeftAutoCommit = false;
        isReadOnly = false;
        staysManual = false;
        isSuspect |= hasFailedEntry();
        isBroken |= current.isUnusable();
        if (isBroken) {
            return Mono.empty();
        }
        current = current.next();
        return turnsManual ? ofDriver(real.setAutoCommit(false)) : Mono.empty();
    }

    private boolean hasFailedEntry() {
        return gate().failure() != null && !session().pool().isMySql();
    }

    /** The drivers for MySQL keep the mode during a begun transaction, so turning it on again commits nothing. */
    Mono<Void> setAutoCommit(boolean value) {
        return unlessEnding(turns.run(() ->
                value && hasLeftAutoCommit && !staysManual && session().pool().isMySql()
                        ? Mono.empty()
                        : switchAutoCommit(value)));
    }

    /**
     * Turning auto-commit on commits the open transaction. On MySQL, the guard turns it on again at the end of a begun
     * transaction, unless the application has turned it off meanwhile.
     */
    private Mono<Void> switchAutoCommit(boolean value) {
        staysManual = !value && hasBegun && session().pool().isMySql();
        if (staysManual) {
            current.stayManual();
        }
        // PostgreSQL's driver begins a transaction here, and a lookup inside it would take its snapshot
        Mono<Void> first = value ? (isInTransaction() ? commitNow() : Mono.empty()) : usable();
        return first.then(Mono.defer(() -> ofDriver(real.setAutoCommit(value))));
    }

    /** r2dbc-mariadb counts its connection as open until the server has closed it. */
    Mono<Boolean> validate(ValidationDepth depth) {
        return Mono.defer(() -> isClosed ? Mono.just(false) : ofDriver(real.validate(depth)));
    }

    Mono<Void> close() {
        return closing;
    }

    /** Rolls back an open transaction, which a pool would pass on after a cancelled begin. */
    private Mono<Void> closeOnce() {
        endings.incrementAndGet();
        isClosed = true;
        abandonment.stop();
        // After a commit nothing is left to wait for, and no later request can start.
        if (turns.isFree() && !needsRollback() && OptionalSteps.isNothing(gate().closeNow())) {
            return giveBack(isUnusable());
        }
        Mono<Void> cleaned = turns.run(() -> needsRollback() ? current.rollBack(rollbackOfDriver()) : gate().close());
        return chain.timeouts()
                .limit(cleaned)
                .then(Mono.fromSupplier(this::isUnusable))
                .onErrorReturn(true)
                .flatMap(this::giveBack);
    }

    private boolean needsRollback() {
        return !isBroken && (hasBegun || isInTransaction());
    }

    private boolean isUnusable() {
        return isBroken || isSuspect || hasFailedEntry() || current.isUnusable();
    }

    private Mono<Void> giveBack(boolean isUnusable) {
        return Mono.create(sink -> PooledConnections.giveBack(
                real, isUnusable, chain.timeouts(), Context.of(sink.contextView()), sink::success));
    }

    private <T> Mono<T> ofDriver(Publisher<T> request) {
        return gate().waits().during(Mono.from(request));
    }

    private Mono<Void> commitOfDriver() {
        return Mono.defer(() -> Mono.from(real.commitTransaction()));
    }

    private Mono<Void> rollbackOfDriver() {
        return Mono.defer(() -> Mono.from(real.rollbackTransaction()));
    }
}
