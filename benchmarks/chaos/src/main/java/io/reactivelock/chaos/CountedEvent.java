package io.reactivelock.chaos;

/** An event that a worker counts and does not record one by one. */
enum CountedEvent {
    ADVANCES,
    READS,
    RELEASES,
    CANCELS,
    /** Acknowledged transactions over R2DBC. */
    R2DBC_TRANSACTIONS,
    /** Acknowledged transactions over Vert.x. */
    VERTX_TRANSACTIONS,
    /** Writes with a token that the worker knew to be superseded. */
    STALE_ATTEMPTED,
    STALE_ACCEPTED,
    /** Writes on the connection of a guarded transaction that had ended. */
    LATE_ATTEMPTED,
    /** Writes with an unknown outcome. */
    UNKNOWN,
    /** Renewals sent for a holder after its release was answered. */
    RENEWALS_AFTER_RELEASE,
    /** Failures that no fault explains. */
    UNEXPECTED
}
