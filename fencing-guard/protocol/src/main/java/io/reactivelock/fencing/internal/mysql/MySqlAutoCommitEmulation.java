package io.reactivelock.fencing.internal.mysql;

import io.reactivelock.fencing.FencingGuardException;
import io.reactivelock.fencing.internal.fence.TransactionFence.AfterStatement;
import io.reactivelock.fencing.internal.mysql.MySqlLeaseChecker.OpenTransaction;
import io.reactivelock.fencing.internal.text.StatementKind;
import io.reactivelock.fencing.internal.text.UserStatement;
import org.jspecify.annotations.Nullable;
import reactor.core.publisher.Mono;

/**
 * Decides whether to commit (COMMIT), roll back and release the named locks (LEAVE), or keep the transaction open
 * (STAY) after an application's statement. The guard turns auto-commit off so that it can check each commit, and this
 * decision imitates the plain driver's auto-commit mode as far as the guard can tell. The caller executes the step.
 * A procedure or DDL that the application sends in auto-commit mode normally runs in real auto-commit instead, and
 * needs this emulation only as a fallback, as in a cluster or behind a proxy.
 *
 * <p>A <em>hidden</em> transaction is one that the guard opened while the application believes it is in auto-commit
 * mode. The SQL decides for a successful statement without a procedure. Otherwise the server's state usually does:
 *
 * <pre>{@code
 * open transaction              the statement has            in a hidden transaction     in one of the application
 * ----------------------------  ---------------------------  --------------------------  -------------------------
 * none                                                       LEAVE                       LEAVE
 * the same as before                                         COMMIT                      STAY
 * another, opened implicitly    no BEGIN                     COMMIT                      COMMIT
 * another, opened explicitly    more BEGINs than ends        STAY                        STAY
 * another, of either kind       succeeded                    COMMIT, with a warning      STAY, with a warning
 * another, of either kind       failed                       LEAVE, with a warning       STAY, with a warning
 * }</pre>
 *
 * <p>Each {@link MySqlTransactionFence} owns one instance, which thus serves one transaction or auto-commit statement.
 * Its calls never overlap.
 */
final class MySqlAutoCommitEmulation {
    private final MySqlLeaseChecker calls;

    /** The session's counters as last read ahead of a statement, or zeros if no statement has needed them. */
    private volatile MySqlTransactionCounts before = new MySqlTransactionCounts(0, 0, 0);

    MySqlAutoCommitEmulation(MySqlLeaseChecker calls) {
        this.calls = calls;
    }

    /** Tells whether a statement can commit. That includes BEGIN, which commits the open transaction. */
    static boolean mayCommit(UserStatement statement) {
        return statement.weight() == StatementKind.PROCEDURE
                || statement.has(StatementKind.COMMIT)
                || statement.has(StatementKind.BEGIN);
    }

    /**
     * Tells whether a commit check must precede a statement. A script that writes and rolls back needs one too, because
     * the check's savepoint shows how far it ran.
     */
    static boolean needsCheck(UserStatement statement) {
        return mayCommit(statement) || (statement.ends() && statement.mayWrite());
    }

    /**
     * Reads the counters or sets a savepoint before a statement in a hidden transaction, if the decision may need them.
     */
    Mono<Void> beforeHidden(UserStatement statement) {
        if (needsCheck(statement)) {
            return statement.mayWrite() || statement.isSeveral() ? count() : Mono.empty();
        }
        return statement.isSeveral() ? calls.setSavepoint() : Mono.empty();
    }

    /**
     * Reads the counters before a statement that may end a transaction that the application began in auto-commit mode.
     */
    Mono<Void> beforeBegun(UserStatement statement) {
        return needsCheck(statement) && statement.mayWrite() ? count() : Mono.empty();
    }

    private Mono<Void> count() {
        return MySqlTransactionCounts.of(calls.monitored())
                .doOnNext(counts -> before = counts)
                .then();
    }

    /**
     * Decides after writes without a procedure or transaction control, in a hidden transaction. The writes before a
     * failure are committed, as in auto-commit mode. But a deadlock also undoes earlier statements whose counts the
     * driver reports, and the driver may have sent more since. The call then fails, and nothing is committed.
     */
    Mono<AfterStatement> afterPlainWrites(UserStatement statement, boolean hasFailed) {
        return hasFailed && statement.isSeveral()
                ? calls.hasSavepoint().flatMap(has -> has ? Mono.just(AfterStatement.COMMIT) : Mono.error(undone()))
                : Mono.just(AfterStatement.COMMIT);
    }

    /**
     * Returns the next step if the SQL alone determines it, or null if the server must be queried.
     *
     * @param resumes whether the end of the transaction returns the application to auto-commit
     */
    static @Nullable AfterStatement decideFromSql(
            UserStatement statement, boolean hasFailed, boolean isHidden, boolean resumes) {
        if (hasFailed) {
            if (isHidden) {
                return statement.mayWrite() || statement.isSeveral() ? null : AfterStatement.LEAVE;
            }
            return resumes && statement.mayWrite() ? null : AfterStatement.STAY;
        }
        if (statement.opens()) {
            return AfterStatement.STAY;
        }
        if (statement.ends() && !statement.hasOpenWork()) {
            return AfterStatement.LEAVE;
        }
        if (!resumes) {
            return AfterStatement.STAY;
        }
        return statement.weight() == StatementKind.PROCEDURE ? null : AfterStatement.COMMIT;
    }

    /**
     * Decides from the transaction that the server reports as open, according to the table in the class comment. If a
     * writing batch has failed after its hidden transaction ended, it signals an unknown outcome instead. It also warns
     * if a procedure in a hidden transaction has sent more ROLLBACKs than BEGINs.
     */
    Mono<AfterStatement> decideFromServer(
            OpenTransaction open, UserStatement statement, boolean hasFailed, boolean isHidden) {
        if (open == OpenTransaction.SAME) {
            return Mono.just(isHidden ? AfterStatement.COMMIT : AfterStatement.STAY);
        }
        if (isHidden && hasFailed && statement.mayWrite() && statement.has(StatementKind.SERIES)) {
            return Mono.error(partlyCommitted());
        }
        boolean isHiddenCall = isHidden && statement.weight() == StatementKind.PROCEDURE;
        if (open == OpenTransaction.NONE && !isHiddenCall) {
            return Mono.just(AfterStatement.LEAVE);
        }
        return MySqlTransactionCounts.of(calls.monitored()).map(now -> {
            MySqlTransactionCounts all = now.since(before);
            MySqlTransactionCounts sent =
                    open == OpenTransaction.NONE ? all.since(MySqlTransactionCounts.OF_LEAVING) : all;
            if (isHiddenCall && sent.rollbacks() > sent.begins()) {
                // a ROLLBACK that does nothing in auto-commit has undone writes here
                MySqlAutoCommitLog.mayDiffer(calls.description());
            }
            return open == OpenTransaction.NONE
                    ? AfterStatement.LEAVE
                    : afterOtherTransaction(sent, statement, hasFailed, isHidden);
        });
    }

    private AfterStatement afterOtherTransaction(
            MySqlTransactionCounts sent, UserStatement statement, boolean hasFailed, boolean isHidden) {
        // The server counts a COMMIT AND CHAIN only as an end, so a failure after one can be inside a transaction.
        boolean mayHaveChained = hasFailed
                && sent.ends() > 0
                && (statement.weight() == StatementKind.PROCEDURE || statement.has(StatementKind.BEGIN));
        if (sent.begins() == 0 && !mayHaveChained) {
            return AfterStatement.COMMIT;
        }
        if (sent.begins() > sent.ends()) {
            return AfterStatement.STAY;
        }
        if (isHidden) {
            MySqlAutoCommitLog.mayDiffer(calls.description());
            return hasFailed ? AfterStatement.LEAVE : AfterStatement.COMMIT;
        }
        MySqlAutoCommitLog.keptOpen(calls.description());
        return AfterStatement.STAY;
    }

    private FencingGuardException undone() {
        String message =
                "the server has rolled back all statements of this batch or text, as after a deadlock; try" + " again";
        return MySqlErrors.retryable(calls.description(), message, null);
    }

    private FencingGuardException partlyCommitted() {
        String message = "the batch has failed after the guard's transaction had ended, so only some of its statements"
                + " may be committed; read the data, and send procedures, DDL and COMMIT outside a batch";
        return MySqlErrors.unknown(calls.description(), message, null);
    }
}
