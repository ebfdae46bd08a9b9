package io.reactivelock.fencing.jdbc;

import static io.reactivelock.fencing.jdbc.JdbcCalls.await;

import io.reactivelock.FencingToken;
import io.reactivelock.blocking.internal.BoundLease;
import io.reactivelock.fencing.FencingGuardException;
import io.reactivelock.fencing.FencingGuardException.Kind;
import io.reactivelock.fencing.internal.ApplicationTransaction;
import io.reactivelock.fencing.internal.StatementKind;
import io.reactivelock.fencing.internal.UserStatement;
import io.reactivelock.fencing.jdbc.JdbcCalls.Call;
import io.reactivelock.fencing.jdbc.JdbcCalls.Step;
import io.reactivelock.sql.internal.ForeignTransactionException;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.List;
import java.util.SortedMap;
import org.jspecify.annotations.Nullable;
import reactor.core.publisher.Mono;

/**
 * A {@link ApplicationTransaction} on an application's connection, for a thread that waits for each step. It can leave the
 * driver in either mode of auto-commit, but never with a transaction after its end.
 */
final class FencedTransaction {
    final List<BoundLease> leases;

    private final Database database;
    private final Connection real;
    private final boolean isReadOnly;
    private final JdbcSession session;
    private final ApplicationTransaction<JdbcSession> protocol;

    /** On MySQL, the protocol's own statements begin and commit, so the driver's would only add round trips. */
    private final boolean usesDriver;

    private boolean hasWritten;

    FencedTransaction(Database database, Connection real, List<BoundLease> leases, boolean isReadOnly)
            throws SQLException {
        this.database = database;
        this.real = real;
        this.leases = leases;
        this.isReadOnly = isReadOnly;
        this.session = JdbcSession.ofCaller(database.pool(), real);
        this.protocol = database.transaction(session, leases);
        this.usesDriver = isReadOnly || database.product() != Product.MYSQL;
        if (session.hasBegunOnServer()) {
            throw begunEarlier(leases);
        }
    }

    static FencingGuardException begunEarlier(List<BoundLease> leases) {
        return refusal(leases, "the transaction began before the lock was taken; take the lock first");
    }

    static FencingGuardException refusal(List<BoundLease> leases, String reason) {
        String name = FencingGuardException.excerpt(
                leases.get(leases.size() - 1).lease().name());
        return new FencingGuardException(Kind.PERMANENT, "statement under lock '" + name + "': " + reason, null);
    }

    /** Prepares a statement that runs without a transaction, and ends. */
    void standAlone(boolean compares) throws SQLException {
        orRollBack(() -> {
            advance();
            if (compares) {
                real.setAutoCommit(true);
                await(protocol.compare());
            }
        });
        session.retire();
    }

    /** A read-only transaction holds no row locks, so it needs no idle limit. */
    void begin() throws SQLException {
        Mono<Void> ofDriver = ofDriver(() -> real.setAutoCommit(false));
        orRollBack(() -> {
            if (isReadOnly) {
                advance();
                real.setAutoCommit(false);
                return;
            }
            SortedMap<String, FencingToken> tokens = toAdvance();
            await(
                    tokens.isEmpty()
                            ? protocol.begin(ofDriver, false)
                            : database.advancing(tokens, leases, protocol.advanceAndBegin(tokens, ofDriver)));
        });
    }

    private void advance() throws SQLException {
        SortedMap<String, FencingToken> tokens = toAdvance();
        if (tokens.isEmpty()) {
            return;
        }
        if (isReadOnly) {
            real.setReadOnly(false);
        }
        Mono<Void> restore = isReadOnly ? session.inTurn(() -> real.setReadOnly(true)) : Mono.empty();
        await(database.advancing(tokens, leases, protocol.advance(tokens))
                .onErrorResume(e -> protocol.rollBack(end(real::rollback))
                        .then(restore)
                        .onErrorComplete()
                        .then(Mono.error(e)))
                .then(restore));
    }

    /** PostgreSQL's driver would put its own BEGIN ahead of the advance. */
    private SortedMap<String, FencingToken> toAdvance() throws SQLException {
        SortedMap<String, FencingToken> tokens = database.toAdvance(leases);
        if (!tokens.isEmpty() && database.product() == Product.POSTGRESQL) {
            real.setAutoCommit(true);
        }
        return tokens;
    }

    @Nullable
    Object execute(@Nullable Statement running, UserStatement statement, Call<?> call) throws SQLException {
        StatementKind kind = statement.kind();
        hasWritten |= kind == StatementKind.WRITE || kind == StatementKind.COMMITTING;
        Mono<Void> unlessDoomed =
                Mono.defer(() -> Mono.justOrEmpty(protocol.gate().failure()).flatMap(Mono::error));
        // the protocol expects the statement to queue behind a check that it has not waited for
        await(unlessDoomed
                .then(protocol.before(statement))
                .then(session.drained())
                .then(unlessDoomed));
        try {
            return StatementCancel.<@Nullable Object>atLoss(
                    leases,
                    running,
                    () -> session.<@Nullable Object>locked(() -> {
                        requireNoLoss();
                        return call.run();
                    }));
        } catch (SQLException e) {
            protocol.gate().failed(e);
            if (String.valueOf(e.getSQLState()).startsWith("08")) {
                protocol.gate().doom(e); // a driver that reconnects would go on in a new session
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

    static FencingGuardException ended(BoundLease lease) {
        lease.disturbed();
        return refusal(List.of(lease), "the lease has ended, so nothing more is sent or committed");
    }

    void commit() throws SQLException {
        orRollBack(this::requireNoLoss);
        try {
            await(protocol.commit(end(real::commit), end(real::rollback)).onErrorMap(protocol::ofCommit));
        } catch (SQLException | RuntimeException e) {
            if (e instanceof FencingGuardException failure && failure.isOutcomeUnknown()) {
                leases.forEach(lease -> lease.maybeCommitted(failure));
            }
            // the protocol has read the fences after its rollback, which can begin another transaction
            cleanUp(e, () -> {
                session.retire();
                if (!real.getAutoCommit()) {
                    real.rollback();
                }
            });
            throw e;
        }
        session.retire();
        if (hasWritten) {
            leases.forEach(BoundLease::committed);
        }
    }

    void rollBack() throws SQLException {
        try {
            await(protocol.isUnusable() ? protocol.quiet() : protocol.rollBack(end(real::rollback)));
        } finally {
            if (protocol.isUnusable()) {
                session.sever();
            }
            session.retire();
        }
    }

    /** Runs a step, and ends the transaction if it fails. */
    void orRollBack(Step step) throws SQLException {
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

    private void cleanUp(Throwable failure, Step step) {
        try {
            if (!protocol.isUnusable()) {
                step.run();
                return;
            }
        } catch (SQLException | RuntimeException e) {
            suppress(failure, e);
        }
        session.sever();
    }

    private static void suppress(Throwable failure, Throwable second) {
        if (second != failure) {
            failure.addSuppressed(second);
        }
    }

    /** Leaves PostgreSQL's driver in auto-commit, where a late keep-alive begins no transaction. */
    private Mono<Void> end(Step step) {
        return ofDriver(() -> {
            real.setAutoCommit(false);
            step.run();
            if (database.product() == Product.POSTGRESQL) {
                real.setAutoCommit(true);
            }
        });
    }

    private Mono<Void> ofDriver(Step step) {
        return usesDriver ? session.inTurn(step) : Mono.empty();
    }
}
