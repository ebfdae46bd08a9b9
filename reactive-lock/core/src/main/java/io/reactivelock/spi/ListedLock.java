package io.reactivelock.spi;

import java.util.List;
import java.util.Objects;

/**
 * The holders and waiters of one name, as a {@link LockDirectory} read them. Immutable and thread-safe.
 *
 * @param name the lock name
 * @param limit the number of permits; 1 for a lock
 * @param holds the current grants; at most one for a lock
 * @param waiting the length of the store's queue. A client queues once for all its waiters of one lock, and waiters
 *     that poll are not counted
 * @param firstWaiters the start of that queue, at most {@link #SHOWN_WAITERS} entries
 */
public record ListedLock(
        String name, int limit, List<ListedHold> holds, long waiting, List<ListedWaiter> firstWaiters) {
    /** The number of waiters that a directory reports by name. */
    public static final int SHOWN_WAITERS = 10;

    /**
     * Creates an entry with copies of the lists.
     *
     * @param name the lock name
     * @param limit the number of permits; 1 for a lock
     * @param holds the current grants; at most one for a lock
     * @param waiting the length of the store's queue
     * @param firstWaiters the start of that queue, at most {@link #SHOWN_WAITERS} entries
     */
    public ListedLock {
        Objects.requireNonNull(name, "name");
        holds = List.copyOf(holds);
        firstWaiters = List.copyOf(firstWaiters);
    }

    /** {@return whether a holder has only some of the permits, so that others can hold this name at the same time} */
    public boolean isShared() {
        return holds.stream().anyMatch(hold -> hold.permits() < limit);
    }
}
