package io.reactivelock.shared.internal;

import io.reactivelock.FencingToken;
import org.jspecify.annotations.Nullable;

/**
 * The turn of a re-entry, as guards and adapters see it. All turns of a lease share its token, so the fence in the
 * store cannot tell them apart, and the client takes that job. {@link KnownTurns} finds a turn.
 * Thread-safe. (A19, A20)
 */
public interface TurnState {
    /** Returns the token of the outer lease. */
    FencingToken token();

    /** Tells whether the outer lease is valid, even if this turn has ended. */
    boolean isLockHeld();

    /** Returns the reason for which no write of this turn may begin, with the remedy, or null if one may. */
    @Nullable
    String refusal();

    /**
     * Keeps later turns waiting for a write or a transaction of this one.
     *
     * @param owner a thread whose own later turns need not wait, because they can go on with its transaction
     * @return the action that ends the wait, to be run once, or null if this turn has a {@link #refusal}
     */
    @Nullable
    Runnable hold(@Nullable Thread owner);

    /** Notes a commit, before the end of its {@link #hold}. */
    void noteCommit();

    /** Tells whether another branch has had a {@link #hold}, and so may have committed where no guard sees it. */
    boolean followsWrite();

    /** Tells whether another branch has committed between a {@link KnownTurns#moment} and the start of this turn. */
    boolean followsCommitAfter(long moment);

    /** Fails all later turns, until an operation with an equal id has a known outcome. */
    void noteUnknown(Object operation, Throwable outcome);

    void noteKnown(Object operation);

    /**
     * Notes a checked transaction whose end no guard sees. Only an advance of its fence can wait for it.
     *
     * @param owner as for {@link #hold}
     */
    void noteUnwatched(Object fence, @Nullable Thread owner);

    /**
     * Tells whether this turn must advance again, because of {@link #noteUnwatched}. That holds for each guard, because
     * an adapter can have another key for the same fence.
     */
    boolean awaitsAdvance();

    void noteAdvance(Object fence);

    /** Notes that a framework keeps this turn until the end of its transaction. (A18) */
    void keep();

    /** Notes that a guard sees the open transaction of this turn, and so holds back later turns after its writes. */
    void noteWatched();

    /**
     * Prepares a kept turn for the re-entries of a task, which can outlast the transaction.
     *
     * @return false if no guard would keep them away from the uncommitted writes of that transaction
     */
    boolean lend();

    /** Notes that the work of this turn is a stream, and has emitted. Its consumer may ask for a turn from now on. */
    void noteEmission();
}
