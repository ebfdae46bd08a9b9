package io.reactivelock.fencing.jdbc;

import io.reactivelock.blocking.internal.BoundLease;
import io.reactivelock.blocking.internal.ThreadLeases;
import java.util.List;
import java.util.stream.Stream;

/**
 * Finds the leases that apply to a call on one {@link FencedConnection}. Normally these are the calling thread's. If a
 * lock holder passes the connection to a thread without leases, that thread inherits the holder's, so that its writes
 * are fenced too. Most calls hold the connection's lock.
 */
final class ConnectionLeases {

    /** The pool, by which {@link ThreadLeases} selects the leases that are fenced in this database. */
    private final Object fence;

    private final boolean startsSuspended;

    private volatile boolean isSuspended;
    private volatile List<BoundLease> lastLeases;
    private Thread lastHolder = Thread.currentThread();
    private volatile boolean isDisabled;

    /**
     * @param startsSuspended whether to report no leases until {@link #resume}
     */
    ConnectionLeases(Object fence, boolean startsSuspended) {
        this.fence = fence;
        this.startsSuspended = startsSuspended;
        this.isSuspended = startsSuspended;
        this.lastLeases = own();
    }

    /** Returns the current thread's own leases that are fenced in this pool, or none after {@link #disable}. */
    List<BoundLease> ofThread() {
        return isSuspended ? List.of() : own();
    }

    /** Returns the current thread's permits and read locks, under which only a write begins a fenced transaction. */
    List<BoundLease> shared() {
        return isSuspended || isDisabled ? List.of() : ThreadLeases.sharedIn(fence);
    }

    /** Returns all leases that a new fenced transaction checks, given the exclusive ones. */
    List<BoundLease> withShared(List<BoundLease> exclusive) {
        List<BoundLease> shared = shared();
        return shared.isEmpty()
                ? exclusive
                : Stream.concat(shared.stream(), exclusive.stream()).toList();
    }

    private List<BoundLease> own() {
        return isDisabled ? List.of() : ThreadLeases.fencedBy(fence);
    }

    /** Returns the leases that {@link #current} would return after {@link #resume}, or none if it already does. */
    List<BoundLease> suspended() {
        return isSuspended ? ownOrInherited() : List.of();
    }

    void resume() {
        isSuspended = false;
    }

    /** Returns whether a lock holder may have begun a transaction while its leases were suspended. */
    boolean wasSuspended() {
        return startsSuspended;
    }

    /** Reports no leases from now on, because an outer {@link FencedConnection} checks them. */
    void disable() {
        isDisabled = true;
    }

    /**
     * Returns the calling thread's leases, and remembers it as the last holder if it has any. A thread without leases
     * gets those of the last holder, even if they have ended, unless it is that holder itself.
     */
    List<BoundLease> current() {
        return isSuspended ? List.of() : ownOrInherited();
    }

    private List<BoundLease> ownOrInherited() {
        List<BoundLease> own = own();
        if (!own.isEmpty()) {
            lastLeases = own;
            lastHolder = Thread.currentThread();
        }
        return own.isEmpty() && !isDisabled && Thread.currentThread() != lastHolder ? lastLeases : own;
    }

    /**
     * Returns whether no lease was seen at checkout or by {@link #current}, and the calling thread has none now. It is
     * safe without the lock.
     */
    boolean hasNeverHadLease() {
        return lastLeases.isEmpty() && ofThread().isEmpty() && shared().isEmpty();
    }

    /**
     * Returns whether the thread has leases of its own, or an inherited one is still held. Otherwise reads are not
     * fenced, so that a request that continues on another thread after the release can still load its entities.
     */
    boolean isActive(List<BoundLease> leases) {
        return !ofThread().isEmpty() || (!leases.isEmpty() && leases.stream().anyMatch(BoundLease::isHeld));
    }

    boolean isActive() {
        return isActive(current());
    }

    /** Returns whether a call must not move to a replica. That also applies to a shared lease. */
    boolean needsPrimary() {
        return isActive() || (!isSuspended && !isDisabled && ThreadLeases.needsPrimary(fence));
    }

    /** Throws a permanent error if a lease was lost or released, and records on it that its work was affected. */
    static void requireHeld(List<BoundLease> leases) {
        for (BoundLease lease : leases) {
            if (!lease.isHeld()) {
                throw FencedTransaction.leaseEnded(lease);
            }
        }
    }
}
