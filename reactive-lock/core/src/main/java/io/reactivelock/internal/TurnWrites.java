package io.reactivelock.internal;

import io.reactivelock.FencingToken;
import io.reactivelock.LeaseLoss;
import io.reactivelock.shared.internal.tokens.KnownTurns;
import io.reactivelock.shared.internal.tokens.TurnState;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import reactor.core.publisher.Mono;

/**
 * Admits the writes of one nested lock call, and records them in the {@link WriteBarrier} of each enclosing level. All
 * nested calls share one token, so the database cannot reject a late one. Guards call this class instead, from any
 * thread. It synchronizes on the {@link TurnScheduler}. (A19)
 *
 * <pre>
 * a write of a turn that     is admitted
 * -------------------------  -------------------------------
 * is running                 always
 * was released or cancelled  until the next turn has started
 * was lost                   never
 * </pre>
 *
 * <p>Each enclosing turn must pass the same test. An admitted write delays the next turn until it completes, unless
 * that turn's thread owns the write. Later turns fail for as long as its outcome is unknown.
 */
final class TurnWrites implements TurnState {
    /** Whether a turn ends with its call, or with the framework transaction in which it began. */
    private enum Scope {
        CALL,
        TRANSACTION
    }

    /** What is known about a turn's transaction. It only moves forward. */
    private enum Transaction {
        UNWATCHED,
        /** A guard sees its statements, and so delays later turns after a write. */
        WATCHED,
        /** Tasks on other threads may nest their calls in the turn, and can outlast it. */
        SHARED
    }

    private final Turn turn;
    private volatile Scope scope = Scope.CALL;
    private volatile Transaction transaction = Transaction.UNWATCHED;

    // Before this turn started: the moment of other branches' last commit, and 1 if they wrote; otherwise 0
    private volatile long lastCommitBefore;
    private volatile long lastWriteBefore;

    /** Whether this turn, or one inside it, has advanced or checked a fence. */
    private boolean hasUsedFence;

    TurnWrites(Turn turn) {
        this.turn = turn;
    }

    /** Records what other branches have written so far, which an older snapshot would miss. (A20) */
    void onStart(WriteBarrier barrier) {
        TurnWrites outer = turn.parent == null ? this : turn.parent.writes;
        lastCommitBefore = Math.max(barrier.commits.outsideBranchOf(turn), outer.lastCommitBefore);
        lastWriteBefore = Math.max(barrier.writes.outsideBranchOf(turn), outer.lastWriteBefore);
    }

    boolean isShared() {
        return transaction == Transaction.SHARED;
    }

    @Override
    public FencingToken token() {
        return turn.scheduler.grant.token();
    }

    @Override
    public boolean isLockHeld() {
        return turn.scheduler.grant.isValid();
    }

    @Override
    public Mono<LeaseLoss> lockLost() {
        return turn.scheduler.grant.lost();
    }

    @Override
    public @Nullable String rejection() {
        synchronized (turn.scheduler) {
            for (Turn each = turn; each != null; each = each.parent) {
                if (each.loss != null) {
                    return "the nested call that makes this write has lost its lease";
                }
                if (each.level().latest != each) {
                    return "this write belongs to a nested call that has already returned, and a later one has"
                            + " started; make each nested call wait for its writes, or take the lock again for this"
                            + " write";
                }
            }
            return null;
        }
    }

    @Override
    public @Nullable Runnable beginWrite(@Nullable Thread thread) {
        Object owner = Objects.requireNonNullElse(thread, WriteBarrier.NO_THREAD);
        synchronized (turn.scheduler) {
            if (rejection() != null) {
                return null;
            }
            List<TurnScheduler.Level> levels = turn.path().map(Turn::level).toList();
            for (TurnScheduler.Level level : levels) {
                level.barrier.pending.merge(owner, 1, Integer::sum);
                level.barrier.writes.record(turn, 1); // only the existence of a write matters
            }
            return () -> turn.scheduler.endWrite(levels, owner);
        }
    }

    @Override
    public void noteCommit() {
        synchronized (turn.scheduler) {
            long now = KnownTurns.nextMoment();
            turn.path().forEach(each -> each.level().barrier.commits.record(turn, now));
        }
    }

    @Override
    public boolean followsWrite() {
        return lastWriteBefore > 0;
    }

    @Override
    public boolean followsCommitAfter(long moment) {
        return lastCommitBefore > moment;
    }

    @Override
    public void noteUnknown(Object operation, Throwable outcome) {
        synchronized (turn.scheduler) {
            turn.scheduler.unknownOutcomes.put(operation, outcome);
        }
    }

    @Override
    public void noteKnown(Object operation) {
        synchronized (turn.scheduler) {
            turn.scheduler.unknownOutcomes.remove(operation);
        }
    }

    /**
     * Records the transaction at each enclosing level, except directly inside a turn that lasts for a framework's
     * transaction: an advance there would wait for that same transaction.
     */
    @Override
    public void noteUnwatched(Object fence, @Nullable Thread thread) {
        Object owner = Objects.requireNonNullElse(thread, WriteBarrier.NO_THREAD);
        synchronized (turn.scheduler) {
            for (Turn each = turn; each != null; each = each.parent) {
                each.writes.hasUsedFence = true;
                if (each.parent == null || each.parent.writes.scope == Scope.CALL) {
                    each.level().barrier.unwatched.put(fence, owner);
                }
            }
        }
    }

    @Override
    public boolean awaitsAdvance() {
        synchronized (turn.scheduler) {
            return turn.path()
                    .filter(this::advancesFor)
                    .flatMap(each -> each.level().barrier.unwatched.values().stream())
                    .anyMatch(owner -> owner != turn.thread);
        }
    }

    @Override
    public void noteAdvance(Object fence) {
        synchronized (turn.scheduler) {
            for (Turn each = turn; each != null; each = each.parent) {
                if (advancesFor(each) && each.state == Turn.State.RUNNING) {
                    each.level().barrier.unwatched.remove(fence);
                }
                each.writes.hasUsedFence = true;
            }
        }
    }

    /**
     * Returns whether this turn's advance covers the level of {@code enclosing}. An enclosing turn that has neither
     * advanced nor checked a fence has not yet waited for earlier transactions.
     */
    private boolean advancesFor(Turn enclosing) {
        return enclosing == turn || !enclosing.writes.hasUsedFence;
    }

    @Override
    public void keepForTransaction() {
        scope = Scope.TRANSACTION;
    }

    @Override
    public void noteWatched() {
        if (transaction == Transaction.UNWATCHED) {
            synchronized (turn.scheduler) {
                turn.path()
                        .filter(each -> each.writes.transaction == Transaction.UNWATCHED)
                        .forEach(each -> each.writes.transaction = Transaction.WATCHED);
            }
        }
    }

    @Override
    public boolean shareWithTask() {
        if (transaction == Transaction.WATCHED) {
            transaction = Transaction.SHARED;
        }
        return isShared();
    }

    /**
     * Marks this turn as emitting, and each enclosing turn that lasts for a transaction. Such a turn ends only after
     * the streams inside it, so their consumers wait for it too.
     */
    @Override
    public void noteEmission() {
        if (!turn.stream.hasEmitted()) {
            synchronized (turn.scheduler) {
                turn.path()
                        .filter(each -> each == turn || each.writes.scope == Scope.TRANSACTION)
                        .filter(each -> !each.stream.hasEmitted())
                        .forEach(each -> each.stream.state = TurnStream.State.EMITTING);
            }
        }
    }
}
