package io.reactivelock.fencing.jdbc;

import io.reactivelock.blocking.internal.BoundLease;
import io.reactivelock.blocking.internal.ThreadLeases;
import java.util.List;

/**
 * The leases under which an application uses one connection. A thread that gets the connection from a holder has that
 * holder's leases on it. The connection's turn guards this object.
 */
final class ConnectionLeases {

    private final Object fence;

    private volatile List<BoundLease> last;
    private Thread lastHolder = Thread.currentThread();
    private volatile boolean isDismissed;

    ConnectionLeases(Object fence) {
        this.fence = fence;
        this.last = ofThread();
    }

    /** Returns the leases that the current thread holds itself. */
    List<BoundLease> ofThread() {
        return isDismissed ? List.of() : ThreadLeases.fencedBy(fence);
    }

    /** Leaves the leases to a fence above this connection. */
    void dismiss() {
        isDismissed = true;
    }

    List<BoundLease> current() {
        List<BoundLease> own = ofThread();
        if (!own.isEmpty()) {
            last = own;
            lastHolder = Thread.currentThread();
        }
        return own.isEmpty() && !isDismissed && Thread.currentThread() != lastHolder ? last : own;
    }

    /** Tells whether no holder has used the connection, and the current thread is none. It needs no turn. */
    boolean haveNeverExisted() {
        return last.isEmpty() && ofThread().isEmpty();
    }

    /** A request that goes on after its lock, on another thread, may still load its entities. */
    boolean haveEnded(List<BoundLease> leases) {
        return ofThread().isEmpty() && leases.stream().noneMatch(BoundLease::isHeld);
    }

    static void requireHeld(List<BoundLease> leases) {
        for (BoundLease lease : leases) {
            if (!lease.isHeld()) {
                throw FencedTransaction.ended(lease);
            }
        }
    }
}
