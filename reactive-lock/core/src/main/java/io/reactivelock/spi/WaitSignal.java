package io.reactivelock.spi;

import io.reactivelock.Holder;

/**
 * A signal from a {@link WaitQueue} to its waiters. Signals may be late or lost, which only costs time. Immutable and
 * thread-safe.
 */
public sealed interface WaitSignal {
    /**
     * A signal that the lock was granted to a waiter, after a release or because the lock became free without one. The
     * client confirms the grant with an attempt, which extends it to the lease time.
     *
     * @param holder the new holder, which has left the queue
     */
    record HandOff(Holder holder) implements WaitSignal {}

    /**
     * A signal that it is a waiter's turn, without a grant. It is meant for backends that can only notify.
     *
     * @param holder the waiter that should try again at once
     */
    record Turn(Holder holder) implements WaitSignal {}

    /**
     * A signal that other clients wait for a lock that was granted with several tokens. The holder's client should soon
     * end its series of local hand-offs.
     *
     * @param holder the holder that the backend stores for the grant
     */
    record Contended(Holder holder) implements WaitSignal {}

    /** The reply to a {@link WaitQueue#heartbeat}, which proves that signals reach this client. */
    record Heartbeat() implements WaitSignal {}

    /** A warning that signals may have been missed, as after a new subscription. Every waiter should try again. */
    record Recheck() implements WaitSignal {}
}
