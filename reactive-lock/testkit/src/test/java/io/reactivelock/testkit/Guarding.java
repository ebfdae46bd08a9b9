package io.reactivelock.testkit;

/**
 * The ways in which the services of a {@link Simulation} protect their writes. All but the first are controls that must
 * lose updates.
 */
enum Guarding {
    /** The holder advances its token first, and checks it under the fence's row lock in the write's transaction. */
    FENCED,
    /** The lock is the only protection. */
    NONE,
    /** The token is advanced, and compared by a plain SELECT before the write. */
    CHECKED_FIRST,
    /** The token is checked in the write's transaction, but not advanced before the read. */
    NOT_ADVANCED,
    /** Like {@link #FENCED}, but an equal token of another holder also passes. */
    NOT_STRICT
}
