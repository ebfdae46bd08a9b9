package io.reactivelock.fencing.internal.application;

import io.reactivelock.fencing.FencingGuardException;
import io.reactivelock.fencing.FencingGuardException.Kind;
import io.reactivelock.fencing.StaleTokenException;
import io.reactivelock.fencing.internal.text.StatementKind;
import io.reactivelock.fencing.internal.text.UserStatement;
import io.reactivelock.fencing.internal.turns.TurnWork;
import io.reactivelock.shared.internal.tokens.TurnState;
import java.util.Collections;
import java.util.List;
import org.jspecify.annotations.Nullable;
import reactor.core.publisher.Mono;

/**
 * Orders an {@link ApplicationTransaction} among the nested calls of a reentrant lock. These calls share one token, so
 * the fence cannot order them. Instead, each has a <em>turn</em>, its exclusive use of the lock. This class delays
 * later turns while a write is uncommitted, and rejects reads from a snapshot that misses an earlier turn's commit. The
 * transaction calls it one step at a time, on changing threads. (A19, A20)
 *
 * <pre>
 * a write in a turn                                      holds back
 * -----------------------------------------------------  ----------------------------------------------------
 * in auto-commit                                         all later turns, until its commit
 * on a connection that the turn has borrowed             all later turns, until the end of the transaction
 * on a connection that only a thread identifies (JDBC)   the later turns of other threads, until that end
 * on the connection of the code around the turn          none, because they can go on with that transaction
 * </pre>
 */
final class TransactionTurns {
    /** The part that turns have had in the transaction. It only moves forward, even across a {@link #restart}. */
    private enum Part {
        NONE,
        READS,
        MAY_HAVE_WRITTEN
    }

    private final TurnWork work = new TurnWork(null);
    private volatile Part part = Part.NONE;

    /** Whether the server has said that each statement of this transaction sees the latest commits. */
    private volatile boolean readsLatest;

    /** The {@code KnownTurns.moment()} before the transaction's snapshot, or the maximum if it has none. */
    private volatile long snapshot = Long.MAX_VALUE;

    /** Returns whether a turn has had a part in the transaction. */
    boolean exist() {
        return part != Part.NONE;
    }

    /**
     * Registers a statement with its turns, or throws if it may write and one of them may no longer do so, because it
     * is lost or a successor has started. That marks the transaction rollback-only, unless the statement is in
     * auto-commit or the transaction belongs to the code around the turn.
     *
     * @param senderTurns the turns of the code that sends the statement
     * @param ownerTurns the turns of the connection's borrower; on JDBC the same as {@code senderTurns}
     * @param owner the calling thread on JDBC, or null if the turns in the borrower's Context own the connection
     */
    void admit(
            List<TurnState> senderTurns,
            List<TurnState> ownerTurns,
            UserStatement statement,
            boolean isAutoCommitStatement,
            @Nullable Thread owner,
            ApplicationTransaction<?> transaction) {
        if (!exist()) {
            if (senderTurns.isEmpty() && ownerTurns.isEmpty()) {
                return;
            }
            part = Part.READS;
        }
        boolean marksRollbackOnly = !Collections.disjoint(senderTurns, ownerTurns);
        try {
            join(senderTurns, statement, isAutoCommitStatement, owner);
            marksRollbackOnly = true;
            join(ownerTurns, statement, true, owner);
        } catch (StaleTokenException stale) {
            if (marksRollbackOnly && !isAutoCommitStatement) {
                transaction.markRollbackOnly(stale);
            }
            throw stale;
        }
        if (statement.mayWrite()) {
            part = Part.MAY_HAVE_WRITTEN;
        }
        if (isAutoCommitStatement || (statement.mayChangeTransaction() && !statement.isOnly(StatementKind.ROLLBACK))) {
            committing();
        }
        if (!isAutoCommitStatement && owner != null) {
            senderTurns.forEach(TurnState::noteWatched);
        }
    }

    /**
     * Lets turns learn the transaction's outcome, and throws for a write in one that may no longer write.
     *
     * @param delaysLaterTurns whether a write holds later turns back until the transaction ends
     */
    private void join(
            List<TurnState> turns, UserStatement statement, boolean delaysLaterTurns, @Nullable Thread owner) {
        for (TurnState turn : turns) {
            if (statement.mayWrite() && delaysLaterTurns) {
                work.hold(turn, owner);
            } else if (statement.mayWrite()) {
                TurnWork.requireCurrent(turn);
            }
            work.join(turn);
        }
    }

    void noteSnapshot(long moment) {
        snapshot = Math.min(snapshot, moment);
    }

    /** Returns whether a statement in these turns may read from a snapshot that misses an earlier turn's commit. */
    boolean mayBeBehind(List<TurnState> turns, UserStatement statement) {
        return !turns.isEmpty()
                && !readsLatest
                && statement.needsEntry(false)
                && turns.stream().anyMatch(turn -> turn.followsCommitAfter(snapshot));
    }

    /**
     * Rejects a transaction that {@link #mayBeBehind}, unless it takes a new snapshot for each statement.
     *
     * @param keepsSnapshot the server's answer; empty if the transaction has failed, and so reads nothing
     */
    Mono<Void> requireLatest(String description, Mono<Boolean> keepsSnapshot) {
        return keepsSnapshot.flatMap(keeps -> {
            readsLatest = !keeps;
            return keeps
                    ? Mono.error(new FencingGuardException(
                            Kind.PERMANENT,
                            description
                                    + ": its snapshot is older than the commit of an earlier nested call, so it would"
                                    + " read outdated rows; take the lock before the transaction's first read, or use"
                                    + " READ COMMITTED",
                            null))
                    : Mono.empty();
        });
    }

    /** Records that a write may commit now, so that the end of the transaction outdates older snapshots. */
    void committing() {
        if (part == Part.MAY_HAVE_WRITTEN) {
            work.noteCommit();
        }
    }

    /**
     * Fails later turns if this transaction may have written, because a write with an unknown outcome could still
     * commit after their reads.
     */
    void noteUnknown(Throwable outcome) {
        if (part == Part.MAY_HAVE_WRITTEN) {
            work.noteUnknown(outcome);
        }
    }

    /** Lets later turns start. */
    void end() {
        if (exist()) {
            readsLatest = false;
            work.end();
        }
    }

    /** Lets later turns start, and goes on to track the next transaction, which has no snapshot yet. */
    void restart() {
        end();
        snapshot = Long.MAX_VALUE;
    }
}
