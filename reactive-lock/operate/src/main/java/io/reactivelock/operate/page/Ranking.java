package io.reactivelock.operate.page;

import java.util.Comparator;
import java.util.List;
import java.util.NavigableSet;
import java.util.TreeSet;
import java.util.stream.Stream;

/** The locks to look at first: the longest awaited, then the longest held. Its size is fixed. Not thread-safe. */
final class Ranking {
    static final int ROWS = 20;

    /** Leaves rows for old locks, even if thousands of locks have waiters. */
    private static final int AWAITED_ROWS = 14;

    /** An order by name would tell a viewer about masked names. The key only keeps the locks of one holder apart. */
    private static final Comparator<LockSnapshot> TIES =
            Comparator.comparing(LockSnapshot::firstHolder).thenComparing(LockSnapshot::key);

    private final TreeSet<LockSnapshot> awaited = new TreeSet<>(Comparator.comparingLong(LockSnapshot::awaitedSince)
            .thenComparingLong(seen -> -seen.lock().waiting())
            .thenComparingLong(LockSnapshot::heldSince)
            .thenComparing(TIES));
    private final TreeSet<LockSnapshot> held =
            new TreeSet<>(Comparator.comparingLong(LockSnapshot::heldSince).thenComparing(TIES));

    void add(LockSnapshot seen) {
        if (seen.lock().waiting() > 0) {
            keep(awaited, seen, AWAITED_ROWS);
        }
        if (!seen.lock().holds().isEmpty()) {
            keep(held, seen, ROWS);
        }
    }

    List<LockSnapshot> rows() {
        TreeSet<String> listed = new TreeSet<>();
        return Stream.concat(awaited.stream(), held.stream())
                .filter(seen -> listed.add(seen.key()))
                .limit(ROWS)
                .toList();
    }

    private static void keep(NavigableSet<LockSnapshot> best, LockSnapshot seen, int size) {
        if (best.size() == size && best.comparator().compare(seen, best.last()) > 0) {
            return;
        }
        String key = seen.key();
        best.removeIf(other -> other.key().equals(key)); // a pass can repeat a lock
        best.add(seen);
        if (best.size() > size) {
            best.pollLast();
        }
    }
}
