package io.reactivelock.operate.page;

import io.reactivelock.spi.ListedHold;
import io.reactivelock.spi.ListedLock;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * One lock at the time when the page read it.
 *
 * @param at the time of the reading, by {@link LockSource#now()}
 */
record LockSnapshot(LockSource source, ListedLock lock, long at) {
    /** Sorts after every known time. */
    static final long UNKNOWN = Long.MAX_VALUE;

    private static final Comparator<ListedHold> OLDEST_FIRST =
            Comparator.comparing(ListedHold::heldFor, Comparator.nullsLast(Comparator.<Duration>reverseOrder()));

    String key() {
        return source.kind() + ' ' + lock.name();
    }

    /** Returns the first holder, or else the first waiter. Every viewer may see it. */
    String firstHolder() {
        if (!lock.holds().isEmpty()) {
            return lock.holds().get(0).holder().toString();
        }
        return lock.firstWaiters().isEmpty()
                ? ""
                : lock.firstWaiters().get(0).holder().toString();
    }

    List<ListedHold> oldestHolds(int limit) {
        return lock.holds().stream().sorted(OLDEST_FIRST).limit(limit).toList();
    }

    /** Returns the start of the oldest grant. Unlike ages, starts from different steps can be compared. */
    long heldSince() {
        long since = UNKNOWN;
        for (ListedHold hold : lock.holds()) {
            since = Math.min(since, start(hold.heldFor()));
        }
        return since;
    }

    long awaitedSince() {
        return lock.firstWaiters().isEmpty()
                ? UNKNOWN
                : start(lock.firstWaiters().get(0).waitedFor());
    }

    private long start(@Nullable Duration age) {
        return age == null ? UNKNOWN : at - age.toMillis();
    }
}
