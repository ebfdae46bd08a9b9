package io.reactivelock.fencing.internal.mysql;

import io.reactivelock.fencing.FencingGuardException;
import io.reactivelock.fencing.FencingGuardException.Kind;
import io.reactivelock.fencing.internal.MonitoredSession;
import io.reactivelock.fencing.internal.TransactionFence.AfterStatement;
import io.reactivelock.fencing.internal.mysql.MySqlEntryCalls.Left;
import io.reactivelock.fencing.internal.text.StatementKind;
import io.reactivelock.fencing.internal.text.UserStatement;
import org.jspecify.annotations.Nullable;
import reactor.core.publisher.Mono;

/**
 * The step after a statement that ran with auto-commit off, where the bare session would have it on. The text decides
 * if it ran to its end and has no procedure. Otherwise the server shows which transaction is open:
 *
 * <pre>{@code
 * open transaction              the statement has            in a hidden transaction     in one of the application
 * ----------------------------  ---------------------------  --------------------------  -------------------------
 * none                                                       LEAVE                       LEAVE
 * the same as before                                         COMMIT                      STAY
 * another, of loose statements  no BEGIN                     COMMIT                      COMMIT
 * another, of its own           more BEGINs than ends        STAY                        STAY
 * another, of either kind       succeeded                    COMMIT, with a warning      STAY, with a warning
 * another, of either kind       failed                       LEAVE, with a warning       STAY, with a warning
 * }</pre>
 *
 * <p>An instance serves one connection, whose statements take turns.
 */
final class MySqlAutoCommitEmulation {
    private final MonitoredSession<?> link;
    private final MySqlEntryCalls calls;
    private final MySqlWarnings warnings;
    private final String what;

    /** The counts before the last statement that the server may be asked about. */
    private volatile MySqlBoundaries before = new MySqlBoundaries(0, 0, 0);

    MySqlAutoCommitEmulation(MonitoredSession<?> link, MySqlEntryCalls calls, MySqlWarnings warnings, String what) {
        this.link = link;
        this.calls = calls;
        this.warnings = warnings;
        this.what = what;
    }

    /** A BEGIN commits the open transaction. */
    static boolean mayCommit(UserStatement statement) {
        return statement.weight() == StatementKind.PROCEDURE
                || statement.has(StatementKind.COMMIT)
                || statement.has(StatementKind.BEGIN);
    }

    /** A text that writes and rolls back needs the check's savepoint, which shows how far it has run. */
    static boolean needsCheck(UserStatement statement) {
        return mayCommit(statement) || (statement.ends() && statement.mayWrite());
    }

    /** Prepares the question that may follow a statement in a hidden transaction. */
    Mono<Void> beforeHidden(UserStatement statement) {
        if (needsCheck(statement)) {
            return statement.mayWrite() || statement.isSeveral() ? count() : Mono.empty();
        }
        return statement.isSeveral() ? link.send(MySqlEntryCalls.SAVEPOINT).then() : Mono.empty();
    }

    /** Prepares the question that may follow a statement in a transaction that was begun in auto-commit. */
    Mono<Void> beforeBegun(UserStatement statement) {
        return needsCheck(statement) && statement.mayWrite() ? count() : Mono.empty();
    }

    private Mono<Void> count() {
        return MySqlBoundaries.of(link).doOnNext(counts -> before = counts).then();
    }

    /**
     * Follows plain writes in a hidden transaction. The server keeps what preceded a failure, as auto-commit would.
     * But a deadlock also undoes the earlier statements, whose counts the driver reports, and the driver may have sent
     * further ones since. Nothing is committed then.
     */
    Mono<AfterStatement> ofPlain(UserStatement statement, boolean hasFailed) {
        return hasFailed && statement.isSeveral()
                ? calls.hasSavepoint().flatMap(has -> has ? Mono.just(AfterStatement.COMMIT) : Mono.error(undone()))
                : Mono.just(AfterStatement.COMMIT);
    }

    /**
     * Returns the step if the text shows it, or null if the server must be asked.
     *
     * @param resumes whether the end of the transaction returns the application to auto-commit
     */
    static @Nullable AfterStatement byText(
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

    /** Applies the table. */
    Mono<AfterStatement> byServer(Left left, UserStatement statement, boolean hasFailed, boolean isHidden) {
        if (left == Left.SAME) {
            return Mono.just(isHidden ? AfterStatement.COMMIT : AfterStatement.STAY);
        }
        if (isHidden && hasFailed && statement.mayWrite() && statement.has(StatementKind.SERIES)) {
            return Mono.error(untrueCounts());
        }
        boolean isHiddenCall = isHidden && statement.weight() == StatementKind.PROCEDURE;
        if (left == Left.NONE && !isHiddenCall) {
            return Mono.just(AfterStatement.LEAVE);
        }
        return MySqlBoundaries.of(link).map(now -> {
            MySqlBoundaries all = now.since(before);
            MySqlBoundaries sent = left == Left.NONE ? all.since(MySqlBoundaries.OF_LEAVING) : all;
            if (isHiddenCall && sent.rollbacks() > sent.begins()) {
                warnings.mayDiffer(what); // a ROLLBACK that does nothing in auto-commit has undone writes here
            }
            return left == Left.NONE ? AfterStatement.LEAVE : ofOther(sent, statement, hasFailed, isHidden);
        });
    }

    private AfterStatement ofOther(MySqlBoundaries sent, UserStatement statement, boolean hasFailed, boolean isHidden) {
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
            warnings.mayDiffer(what);
            return hasFailed ? AfterStatement.LEAVE : AfterStatement.COMMIT;
        }
        warnings.keptOpen(what);
        return AfterStatement.STAY;
    }

    private FencingGuardException undone() {
        return new FencingGuardException(
                Kind.TRANSIENT,
                what + ": the server has rolled back all statements of this batch or text, as after a deadlock; try"
                        + " again",
                null);
    }

    private FencingGuardException untrueCounts() {
        return new FencingGuardException(
                Kind.UNKNOWN,
                what + ": the batch has failed after the guard's transaction had ended, so only some of its statements"
                        + " may be committed; read the data, and send procedures, DDL and COMMIT outside a batch",
                null);
    }
}
