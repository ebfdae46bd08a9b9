package io.reactivelock.chaos;

/** A rule that every history must keep. */
enum HistoryRule {
    /** Tokens never fall along the sequence of writes, and no two holders share a token. */
    TOKENS_IN_ORDER_OF_WRITES,
    /** Every write has read the previous write. */
    NO_LOST_UPDATE,
    /** The log has every acknowledged write once, and no refused write. */
    LOG_AS_ANSWERED,
    /** A transaction leaves all of its rows or none, so no statement takes effect after its transaction. */
    WHOLE_TRANSACTIONS,
    /** A grant that was requested after another had arrived has the higher token. */
    TOKENS_IN_ORDER_OF_GRANTS,
    /** No two holders believe that they hold one lock at the same time. */
    ONE_BELIEVER,
    /** A lease is handed out only after the servers, by their own log, have given the lock to its holder. */
    HELD_ON_RECORD,
    /** A lock without a holder is free after its lease time. */
    NO_ORPHAN,
    /** A released lease is not renewed. */
    NO_RENEWAL_AFTER_RELEASE,
    /** No period of a job has more runs than the job has attempts. */
    RUNS_WITHIN_ATTEMPTS,
    /** A write with a superseded token is refused. */
    NO_STALE_WRITE
}
