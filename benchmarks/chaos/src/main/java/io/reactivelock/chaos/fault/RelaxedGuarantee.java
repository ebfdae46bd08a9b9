package io.reactivelock.chaos.fault;

/** A guarantee that histories need not keep while a fault is active. Most faults relax none. */
public enum RelaxedGuarantee {
    /** Holders notice in time that a lease has ended. A holder that is stopped does not. */
    PROMPT_HOLDERS,
    /** The server ends a lease at the requested time. A clock step ends it earlier or later. */
    STEADY_CLOCK,
    /**
     * The server keeps a lease until it expires. If it ends a lease early, the holder trusts the lease until it is
     * told.
     */
    KEPT_LEASES,
    /** The server remembers grants and counters. A server that lost data may grant a lock that is still held. */
    DURABLE_GRANTS
}
