package io.reactivelock.operate;

/**
 * One step of a revocation that has happened. Immutable and thread-safe.
 *
 * @param kind the kind of the step
 * @param message a sentence for the operator. It quotes lock and resource names, so treat it as untrusted text
 */
public record RevokeStep(Kind kind, String message) {
    /** The kinds of steps, in the order in which they can happen. */
    public enum Kind {
        /** A resource rejects the holder's tokens. */
        FENCED,
        /** A warning: no fence stops the holder's writes. */
        UNFENCED,
        /** The grant has ended without a take-over. As the first step, this means that nothing was changed. */
        ENDED,
        /** The holder has lost the lock, which stays taken. */
        TAKEN_OVER,
        /** The revocation waits until the lease would have ended. */
        WAITING,
        /** The lock is free, or has gone to the next waiter. */
        RELEASED,
        /** The lock was read again. This is always the last step. */
        CHECKED
    }
}
