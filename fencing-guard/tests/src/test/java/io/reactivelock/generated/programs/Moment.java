package io.reactivelock.generated.programs;

/** A point in the run of a program, at which a slow service can reply. They are reached in this order. */
enum Moment {
    /** The work has completed, failed or been cancelled. The guard is about to commit or roll back. */
    WORK_END,
    /** The caller has its result, or has cancelled. */
    CALL_END,
    /** The next holder has read, and its transaction is open. */
    NEXT_READ,
    /** The next holder has committed. */
    NEXT_END
}
