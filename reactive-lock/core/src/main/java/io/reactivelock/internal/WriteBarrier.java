package io.reactivelock.internal;

import java.util.HashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Delays the next nested call on a held lock while a write of an earlier sibling may still commit. These calls share
 * one token, so the database cannot reject that late write, and the next call would read stale data. Each sibling group
 * has one barrier, which includes the writes of the calls nested in them. {@link TurnWrites} updates it, and
 * {@link TurnScheduler} consults it, both under the scheduler's monitor. (A19)
 *
 * <p>The owner of a blocking transaction is its thread. That thread's next call need not wait, because it continues the
 * same transaction. All other writes have the owner {@link #NO_THREAD}, and every call waits for them.
 */
final class WriteBarrier {
    static final Object NO_THREAD = new Object();

    /** The number of writes and transactions in progress, by owner. */
    final Map<Object, Integer> pending = new HashMap<>();

    /**
     * For each fence, the owner of the last transaction that passed {@code check} and whose end no guard sees. An entry
     * delays no turn, but makes the turns of other threads advance again, which removes it.
     */
    final Map<Object, Object> unwatched = new HashMap<>();

    /** The latest commits, by which a guard detects a snapshot that misses the writes of a parallel call. */
    final LatestEvent commits = new LatestEvent();

    /** The writes that have begun. Their moment is always 1, because only their existence matters. */
    final LatestEvent writes = new LatestEvent();

    /** Returns whether every pending write, if any, belongs to this owner. */
    boolean hasOnlyWritesOf(Object owner) {
        return pending.isEmpty() || (pending.size() == 1 && pending.containsKey(owner));
    }

    /** Returns whether a pending write has no owning thread. A turn may have to wait even if this is false. */
    boolean blocksAllThreads() {
        return pending.containsKey(NO_THREAD);
    }

    /** Remembers the latest event, and the latest one of any other branch. Moments are positive and never decrease. */
    static final class LatestEvent {
        private @Nullable Turn source;
        private long moment;
        private long momentOfOtherBranch;

        void record(Turn turn, long now) {
            momentOfOtherBranch = outsideBranchOf(turn);
            source = turn;
            moment = now;
        }

        /** Returns the moment of the latest event that may have been parallel to a turn's caller, or 0. (A20) */
        long outsideBranchOf(Turn turn) {
            return turn.sharesBranchWith(source) ? momentOfOtherBranch : moment;
        }
    }
}
