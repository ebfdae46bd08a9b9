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
    private static final Comparator<Sighting> TIES =
            Comparator.comparing(Sighting::firstHolder).thenComparing(Sighting::key);

    private final TreeSet<Sighting> awaited = new TreeSet<>(Comparator.comparingLong(Sighting::awaitedSince)
            .thenComparingLong(seen -> -seen.lock().waiting())
            .thenComparingLong(Sighting::heldSince)
            .thenComparing(TIES));
    private final TreeSet<Sighting> held =
            new TreeSet<>(Comparator.comparingLong(Sighting::heldSince).thenComparing(TIES));

    void add(Sighting seen) {
        if (seen.lock().waiting() > 0) {
            keep(awaited, seen, AWAITED_ROWS);
        }
        if (!seen.lock().holds().isEmpty()) {
            keep(held, seen, ROWS);
        }
    }

    List<Sighting> rows() {
        TreeSet<String> listed = new TreeSet<>();
        return Stream.concat(awaited.stream(), held.stream())
                .filter(seen -> listed.add(seen.key()))
                .limit(ROWS)
                .toList();
    }

    private static void keep(NavigableSet<Sighting> best, Sighting seen, int size) {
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
