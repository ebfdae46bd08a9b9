package io.reactivelock.fencing.jdbc;

import io.reactivelock.FencingToken;
import io.reactivelock.blocking.internal.BoundLease;
import io.reactivelock.blocking.internal.ThreadLeases;
import io.reactivelock.fencing.FencingException;
import io.reactivelock.fencing.FencingGuardException;
import io.reactivelock.fencing.FencingGuardException.Kind;
import io.reactivelock.fencing.internal.AdvanceRegistry;
import io.reactivelock.fencing.internal.ApplicationTransaction;
import io.reactivelock.fencing.internal.OptionalSteps;
import io.reactivelock.fencing.internal.SessionState;
import io.reactivelock.fencing.internal.text.StatementKind;
import io.reactivelock.fencing.internal.text.UserStatement;
import io.reactivelock.fencing.jdbc.JdbcCalls.Call;
import io.reactivelock.fencing.jdbc.JdbcCalls.Step;
import io.reactivelock.shared.internal.KnownTurns;
import io.reactivelock.sql.internal.ForeignTransactionException;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import reactor.core.publisher.Mono;
import reactor.util.Logger;
import reactor.util.Loggers;
import reactor.util.context.Context;

/**
 * An {@link ApplicationTransaction} on an application's connection, for a thread that waits for each step. At its end,
 * the driver has the application's mode of auto-commit and no transaction, or the connection is evicted.
 */
final class FencedTransaction {
    private static final Logger LOG = Loggers.getLogger(JdbcFencingGuard.class);

    private final List<BoundLease> leases;

    private final Database database;
    private final Connection real;
    private final JdbcSession session;
    private final ThreadWait threadWait;
    private final ApplicationTransaction<JdbcSession> protocol;

    /** The application's mode of auto-commit, while the guard has turned that of the driver off. */
    private volatile @Nullable Boolean autoCommit;

    private boolean hasWritten;
    private boolean isOver;

    FencedTransaction(Database database, Connection real, List<BoundLease> leases, SessionState notes, ThreadWait wait)
            throws SQLException {
        if (real.isClosed()) {
            real.clearWarnings(); // throws the pool's own error; HikariCP's closed connection even fails in hashCode
        }
        this.database = database;
        this.real = real;
        this.leases = leases;
        this.session = JdbcSession.ofCaller(database.pool(), real);
        this.protocol = database.transaction(session, leases, notes);
        this.threadWait = wait;
        wait.countIn(database.pendingCalls(real, notes, leases));
    }

    private <T> Optional<T> await(Mono<T> step) throws SQLException {
        return threadWait.await(session.onCaller(step));
    }

    static FencingGuardException begunEarlier(List<BoundLease> leases) {
        return refusal(leases, "the transaction began before the lock was taken; take the lock first");
    }

    static FencingGuardException refusal(List<BoundLease> leases, String reason) {
        String name = FencingGuardException.excerpt(
                leases.get(leases.size() - 1).lease().name());
        return new FencingGuardException(Kind.PERMANENT, "statement under lock '" + name + "': " + reason, null);
    }

    static FencingGuardException ended(BoundLease lease) {
        lease.disturbed();
        return refusal(
                List.of(lease),
                "the lease has ended, so nothing more is sent or committed; " + ApplicationTransaction.BOOKKEEPING);
    }

    /** Tells whether this transaction is checked against the tokens of some leases, which a re-entry shares. */
    boolean hasTokensOf(List<BoundLease> others) {
        return others.equals(leases)
                || others.stream()
                        .allMatch(other -> leases.stream()
                                .anyMatch(own ->
                                        own.lease().token().equals(other.lease().token())));
    }

    List<BoundLease> leases() {
        return leases;
    }

    boolean isOnPostgres() {
        return database.product() == Product.POSTGRESQL;
    }

    boolean isOver() {
        return isOver;
    }

    boolean hasEvicted() {
        return protocol.isUnusable();
    }

    boolean isAutoCommit() throws SQLException {
        Boolean own = autoCommit;
        return own != null ? own : real.getAutoCommit();
    }

    /** Turns auto-commit off beyond the end of this transaction. */
    void stayManual() throws SQLException {
        protocol.fence().stayManual();
        if (autoCommit == null) {
            real.setAutoCommit(false);
        } else {
            autoCommit = false;
        }
    }

    void requireCheckable(UserStatement statement, boolean isAutoCommitStatement) {
        protocol.requireCheckable(statement, isAutoCommitStatement);
    }

    boolean needsStepAfter(UserStatement statement, boolean isAutoCommitStatement) {
        return protocol.needsStepAfter(statement, isAutoCommitStatement);
    }

    /** Returns a Context with some leases, if one of them is a re-entry. */
    static Context turnsOf(List<BoundLease> current) {
        for (int i = 0; i < current.size(); i++) {
            if (current.get(i).lease().isReentry()) {
                return ThreadLeases.context(current);
            }
        }
        return Context.empty();
    }

    /** Admits a statement to the turns that its thread has now, which can differ from those of the begin. */
    void admit(List<BoundLease> current, UserStatement statement, boolean isAutoCommitStatement) throws SQLException {
        Mono<Void> step = protocol.admit(turnsOf(current), statement, isAutoCommitStatement, Thread.currentThread());
        if (OptionalSteps.isNothing(step)) {
            return;
        }
        if (isAutoCommitStatement) {
            orRollBack(() -> await(step));
        } else {
            await(step);
        }
    }

    /** Prepares a statement for a connection in auto-commit. */
    void beforeAutoCommitStatement(UserStatement statement) throws SQLException {
        Mono<Void> stopAutoCommit = session.inTurn(() -> {
            autoCommit = true;
            real.setAutoCommit(false);
        });
        start(due -> protocol.beforeAutoCommitStatement(statement, due, stopAutoCommit));
    }

    /** Advances the fences that are due on a connection without a transaction, and enters the next one if asked. */
    void open(boolean enters) throws SQLException {
        if (enters && isOnPostgres()) {
            protocol.noteSnapshot(KnownTurns.moment());
        }
        start(due -> enters ? protocol.open(due) : protocol.advance(due));
    }

    /** PostgreSQL's driver would put its own BEGIN ahead of the guard's text. Its change of the mode sends nothing. */
    private void start(Function<SortedMap<String, FencingToken>, Mono<Void>> step) throws SQLException {
        orRollBack(() -> {
            boolean switches = isOnPostgres() && !real.getAutoCommit();
            String address = database.pool().place(real);
            boolean mayAsk = switches || real.getAutoCommit();
            if (switches) {
                real.setAutoCommit(true);
            }
            try {
                await(protocol.locateSchema()
                        .then(Mono.defer(() -> advancing(address + protocol.schemaKey(), mayAsk, step))));
            } finally {
                if (switches && !real.isClosed()) {
                    real.setAutoCommit(false);
                }
            }
        });
    }

    /**
     * @param mayAsk whether a question begins no transaction. Otherwise a second pool of one database repeats the advance,
     *     which changes nothing
     */
    private Mono<Void> advancing(
            String place, boolean mayAsk, Function<SortedMap<String, FencingToken>, Mono<Void>> step) {
        SortedMap<String, FencingToken> due = database.toAdvance(place, leases);
        boolean asks = mayAsk && due.values().stream().anyMatch(AdvanceRegistry::hasAdvancedAnywhere);
        return database.advancing(
                () -> place, due, leases, asks ? protocol.missingTokens(due).flatMap(step) : step.apply(due));
    }

    /**
     * Takes over a transaction that an object of the driver has begun. Only another connection can advance then.
     *
     * @param since a moment before its first statement
     */
    void adopt(long since) throws SQLException {
        protocol.noteSnapshot(since);
        SortedMap<String, FencingToken> due = database.toAdvance(database.pool().place(real), leases);
        Mono<Void> advance = due.isEmpty() ? Mono.empty() : database.guard().advance(due);
        orRollBack(() -> await(database.advancing(due, leases, advance).then(Mono.defer(protocol::locateSchema))));
    }

    /** Prepares a statement inside the transaction. It queues behind an entry that the protocol has not waited for. */
    void before(UserStatement statement, boolean isReadOnly) throws SQLException {
        boolean rollsBack = statement.isOnly(StatementKind.ROLLBACK);
        await(Mono.defer(() -> protocol.before(statement, isReadOnly))
                .then(session.drained())
                .then(rollsBack ? Mono.empty() : protocol.failIfRollbackOnly()));
    }

    @Nullable
    Object send(@Nullable Statement running, UserStatement statement, Call<?> call) throws SQLException {
        hasWritten |= statement.weight().compareTo(StatementKind.WRITE) >= 0;
        try {
            return StatementCancel.<@Nullable Object>atLoss(
                    leases,
                    session,
                    running,
                    () -> session.<@Nullable Object>locked(() -> {
                        requireNoLoss();
                        return call.run();
                    }));
        } catch (SQLException e) {
            if (await(protocol.explain(statement, e)).orElse(e) instanceof FencingException own) {
                throw noted(own);
            }
            if (String.valueOf(e.getSQLState()).startsWith("08")) {
                protocol.markRollbackOnly(e); // a driver that reconnects would go on in a new session
            }
            throw e;
        }
    }

    /** A lease that was released in time leaves the decision to the check at the commit. */
    private void requireNoLoss() {
        for (BoundLease lease : leases) {
            if (lease.isLost()) {
                throw ended(lease);
            }
        }
    }

    /** Takes the step after a statement. The transaction is over afterwards, unless the application has one open. */
    void after(UserStatement statement, boolean hasFailed) throws SQLException {
        if (!protocol.fence().mayCommit(statement)) {
            orRollBack(this::requireNoLoss);
        }
        boolean staysOpen = ending(protocol.after(statement, hasFailed)).orElseThrow();
        if (!hasFailed && statement.boundary() != StatementKind.ROLLBACK && (!staysOpen || statement.ends())) {
            noteCommit();
        }
        if (!staysOpen) {
            restore();
        }
    }

    void commit() throws SQLException {
        orRollBack(this::requireNoLoss);
        ending(protocol.commit(ofDriver(real::commit), ofDriver(real::rollback))
                .onErrorMap(protocol::translateCommitError));
        noteCommit();
        restore();
    }

    private void noteCommit() {
        if (hasWritten) {
            leases.forEach(BoundLease::committed);
        }
    }

    /** Waits for a step that has rolled back if it fails. */
    private <T> Optional<T> ending(Mono<T> step) throws SQLException {
        try {
            return await(step);
        } catch (SQLException | RuntimeException e) {
            noted(e);
            try {
                // the protocol has read the fences after its rollback, which can begin another transaction
                if (!protocol.isUnusable() && !real.getAutoCommit()) {
                    real.rollback();
                }
            } catch (SQLException | RuntimeException second) {
                suppress(e, second);
                protocol.markUnusable();
            }
            restore();
            throw e;
        }
    }

    private <E extends Exception> E noted(E error) {
        if (error instanceof FencingGuardException failure && failure.isOutcomeUnknown()) {
            leases.forEach(lease -> lease.maybeCommitted(failure));
        }
        return error;
    }

    void rollBackAtClose() throws SQLException {
        protocol.warnOfOpenWrites();
        rollBack();
    }

    void rollBack() throws SQLException {
        try {
            await(protocol.rollBack(ofDriver(real::rollback)));
        } finally {
            restore();
        }
    }

    /** Ends this object, which has no transaction left. A failure here must not hide the outcome of a commit. */
    void restore() throws SQLException {
        Boolean own = autoCommit;
        autoCommit = null;
        isOver = true;
        protocol.end();
        try {
            if (own != null && !protocol.isUnusable()) {
                // The server is in auto-commit again, and a driver must learn that before it can skip a change.
                real.setAutoCommit(true);
                if (!own) {
                    real.setAutoCommit(false);
                }
            }
        } catch (SQLException e) {
            LOG.warn("Could not restore auto-commit after a transaction under a lock, so the connection is evicted", e);
            protocol.markUnusable();
        }
        if (protocol.isUnusable()) {
            session.sever();
        }
        session.retire();
    }

    /** Runs a step, and ends the transaction if it fails. */
    private void orRollBack(Step step) throws SQLException {
        try {
            step.run();
        } catch (ForeignTransactionException e) {
            rollBack();
            throw begunEarlier(leases);
        } catch (SQLException | RuntimeException | Error e) {
            try {
                rollBack();
            } catch (SQLException | RuntimeException second) {
                suppress(e, second);
            }
            throw e;
        }
    }

    static void suppress(Throwable failure, Throwable second) {
        if (second != failure) {
            failure.addSuppressed(second);
        }
    }

    /** A driver in auto-commit refuses to end a transaction, so the protocol ends one of its own with a text. */
    private Mono<Void> ofDriver(Step end) {
        return session.inTurn(() -> {
            if (!real.getAutoCommit()) {
                end.run();
            }
        });
    }
}
