package io.reactivelock.fencing.internal;

import io.reactivelock.fencing.FencingGuardException;
import io.reactivelock.fencing.FencingGuardException.Kind;
import io.reactivelock.fencing.internal.text.StatementKind;
import io.reactivelock.fencing.internal.text.UserStatement;
import io.reactivelock.fencing.internal.turns.TurnWork;
import io.reactivelock.shared.internal.TurnState;
import java.util.List;
import org.jspecify.annotations.Nullable;
import reactor.core.publisher.Mono;

/**
 * The turns in which an application's transaction has sent statements. A transaction outside all re-entries has no such
 * object. (A19, A20)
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
    private final TurnWork work = new TurnWork(null);
    private volatile boolean mayHaveWritten;

    /** Whether the server has said that each statement of this transaction sees the latest commits. */
    private volatile boolean readsLatest;

    /**
     * Admits a statement, or throws.
     *
     * @param holds whether the turns own the transaction
     * @param owner the thread of blocking code
     */
    void admit(List<TurnState> turns, UserStatement statement, boolean holds, @Nullable Thread owner) {
        for (TurnState turn : turns) {
            if (statement.mayWrite() && holds) {
                work.hold(turn, owner);
            } else if (statement.mayWrite()) {
                TurnWork.requireCurrent(turn);
            }
            work.join(turn);
        }
    }

    /** Notes an admitted statement, also one that the code around the turns sends. */
    void sending(UserStatement statement, boolean isAlone) {
        if (statement.mayWrite()) {
            mayHaveWritten = true;
        }
        if (isAlone || (statement.mayChangeTransaction() && !statement.isOnly(StatementKind.ROLLBACK))) {
            committing();
        }
    }

    /** Tells whether a snapshot from some moment may lack the commit of an earlier turn. */
    boolean mayBeBehind(List<TurnState> turns, long snapshot) {
        return !readsLatest && turns.stream().anyMatch(turn -> turn.followsCommitAfter(snapshot));
    }

    /**
     * Refuses a transaction that {@link #mayBeBehind}, unless it takes a new snapshot for each statement.
     *
     * @param keepsSnapshot the server's answer; empty if the transaction has failed, and so reads nothing
     */
    Mono<Void> requireLatest(String what, Mono<Boolean> keepsSnapshot) {
        return keepsSnapshot.flatMap(keeps -> {
            readsLatest = !keeps;
            return keeps
                    ? Mono.error(new FencingGuardException(
                            Kind.PERMANENT,
                            what + ": its snapshot is older than the commit of an earlier re-entry, so it would read"
                                    + " outdated rows; take the lock before the transaction's first read, or use READ"
                                    + " COMMITTED",
                            null))
                    : Mono.empty();
        });
    }

    void committing() {
        if (mayHaveWritten) {
            work.noteCommit();
        }
    }

    void noteUnknown(Throwable outcome) {
        if (mayHaveWritten) {
            work.noteUnknown(outcome);
        }
    }

    void end() {
        readsLatest = false;
        work.end();
    }
}
