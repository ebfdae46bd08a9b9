package io.reactivelock.shared.internal.tokens;

import io.reactivelock.FencingToken;
import io.reactivelock.LeaseLoss;
import org.jspecify.annotations.Nullable;
import reactor.core.publisher.Mono;

/**
 * A nested lock call, as guards and adapters see it. Nested calls run one at a time, each in its <i>turn</i>. They
 * share the outer lease's token, so the database cannot tell them apart. Guards therefore report their writes here, and
 * the client orders them. A <i>branch</i> is one sequential caller, such as a thread. {@link KnownTurns} finds a turn.
 * Thread-safe. (A19, A20)
 */
public interface TurnState {
    /** Returns the token of the outer lease. */
    FencingToken token();

    /** Returns whether the outer lease is valid, even if this turn has ended. */
    boolean isLockHeld();

    /** Emits the loss of the outer lease, or completes empty after its release, even if this turn has ended. */
    Mono<LeaseLoss> lockLost();

    /**
     * Returns why this turn may no longer write, or null if it may. A release alone does not forbid writes: they are
     * rejected once this turn or an enclosing one is lost, or its successor has started.
     */
    @Nullable
    String rejection();

    /**
     * Keeps later turns waiting for a write or a transaction of this one.
     *
     * @param owner a thread whose own later turns need not wait, because they can go on with its transaction; null
     *     makes all later turns wait
     * @return the action that ends the wait, to be run once, or null if this turn has a {@link #rejection}
     */
    @Nullable
    Runnable beginWrite(@Nullable Thread owner);

    /** Records that a write has committed, or may have. Call it before the action that {@link #beginWrite} returned. */
    void noteCommit();

    /** Returns whether another branch began a write before this turn started, and so may have committed unseen. */
    boolean followsWrite();

    /** Returns whether another branch has committed between a {@link KnownTurns#moment} and the start of this turn. */
    boolean followsCommitAfter(long moment);

    /** Fails each turn of the outer lease that would start, until {@link #noteKnown} gets an equal operation. */
    void noteUnknown(Object operation, Throwable outcome);

    /** Withdraws {@link #noteUnknown}, because a retry has found the outcome. */
    void noteKnown(Object operation);

    /**
     * Notes a checked transaction whose end no guard sees. Only an advance of its fence can wait for it.
     *
     * @param owner as for {@link #beginWrite}
     */
    void noteUnwatched(Object fence, @Nullable Thread owner);

    /**
     * Returns whether this turn must advance again, because of {@link #noteUnwatched}. A transaction that this turn's
     * own thread owns does not count. The answer applies to all guards, because an adapter may use a different key for
     * the same fence.
     */
    boolean awaitsAdvance();

    /** Records an advance, which has waited for the transactions of {@link #noteUnwatched}. */
    void noteAdvance(Object fence);

    /** Notes that a framework keeps this turn until the end of its transaction. (A18) */
    void keepForTransaction();

    /** Notes that a guard sees the open transaction of this turn, and so holds back later turns after its writes. */
    void noteWatched();

    /**
     * Lets a task on another thread make nested calls inside a transaction's turn. Those calls can outlast the
     * transaction.
     *
     * @return whether the turn is now shared; false before {@link #noteWatched}, because no guard would keep those
     *     calls away from the uncommitted writes of that transaction
     */
    boolean shareWithTask();

    /** Notes that the work of this turn is a stream, and has emitted. Its consumer may ask for a turn from now on. */
    void noteEmission();
}
