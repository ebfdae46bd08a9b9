package io.reactivelock.generated.programs;

/** A broken promise of the guard. */
enum Fault {
    /** A row comes from a transaction other than the checked transaction. */
    UNCHECKED,
    /** A row appeared after the next holder's read, or a write that started after that read reported success. */
    LATE,
    /** A row appeared after a usurper's advance and read, which only the database could have prevented. */
    STALE,
    /** The call reported success, but a confirmed write is missing. */
    FALSE_SUCCESS,
    /** The call reported a definite failure, but its transaction has committed. */
    FALSE_FAILURE,
    /** The call failed, although its work succeeded undisturbed. */
    NEEDLESS_FAILURE,
    /** The next holder's call failed. */
    NEXT_HOLDER_FAILED,
    /** A call or a request never ended. */
    STUCK
}
