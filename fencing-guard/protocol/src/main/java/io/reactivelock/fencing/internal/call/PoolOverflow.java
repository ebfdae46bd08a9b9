package io.reactivelock.fencing.internal.call;

import io.reactivelock.shared.internal.Warnings;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import reactor.util.Loggers;

/**
 * Limits the connections that lock holders open beside one pool, when the transactions that wait for a lock may have
 * all the pool's own. Those transactions would keep them until their wait times end. Thread-safe. (E25)
 *
 * @param <C> the driver's type of a connection
 */
public final class PoolOverflow<C> {
    private static final int MAX_CONNECTIONS = 4;

    private final Predicate<C> isOpen;

    // Guarded by this
    private final List<C> opened = new ArrayList<>();
    private int reserved;

    /** @param isOpen must not block. A connection is asked, because its borrower closes it without the guard */
    public PoolOverflow(Predicate<C> isOpen) {
        this.isOpen = isOpen;
    }

    /** Returns whether the caller may open a connection. If so, it must call {@link #endReservation}. */
    public synchronized boolean tryReserve() {
        opened.removeIf(isOpen.negate());
        if (opened.size() + reserved >= MAX_CONNECTIONS) {
            return false;
        }
        reserved++;
        return true;
    }

    /** Ends a reservation with the connection that the caller has opened, or with null. */
    public synchronized void endReservation(@Nullable C connection) {
        reserved--;
        if (connection != null) {
            opened.add(connection);
        }
    }

    /** Reports that the server has refused a connection outside the pool. */
    public static void warnOfRefusal(Throwable error) {
        Loggers.getLogger(PoolOverflow.class).debug("Could not connect outside the pool", error);
        Warnings.logOnce(
                "A lock holder could not connect outside the pool, so it waits for a pooled connection, although"
                        + " transactions that wait for a lock may have them all. Let the database accept eight more connections"
                        + " than the pool has");
    }
}
