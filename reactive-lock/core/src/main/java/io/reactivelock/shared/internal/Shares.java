package io.reactivelock.shared.internal;

import io.reactivelock.Permits;
import io.reactivelock.spi.ListedHold;
import io.reactivelock.spi.ListedLock;
import java.util.Collections;
import java.util.List;
import java.util.stream.Collectors;

/**
 * The total of permits that readers, writers and the holders of {@code LockRequest.permits(limit)} divide among them.
 * A store only knows that total, so a limit can change while it has holders. (I9)
 */
public final class Shares {
    /** The total, which is part of the stored format. A writer takes all of it, and a reader takes one permit. */
    public static final int TOTAL = 1_000_000;

    /** Up to the square root of the total, the remainder of the division is too small for a further holder. */
    private static final int MAX_LIMIT = 1_000;

    private Shares() {}

    /** Returns the share of which exactly {@code limit} fit into the total. */
    public static Permits oneOf(int limit) {
        if (limit < 1 || limit > MAX_LIMIT) {
            throw new IllegalArgumentException("permits must be from 1 to " + MAX_LIMIT + ", but was " + limit);
        }
        return new Permits(TOTAL / limit, TOTAL);
    }

    /**
     * Returns whether a nested call can use its caller's permits. One of several holders keeps its place if the limit
     * is lowered while it runs, but cannot become the only one.
     */
    public static boolean covers(Permits held, Permits wanted) {
        return wanted.limit() == held.limit()
                && (wanted.count() <= held.count()
                        || (isShare(held.count(), held.limit()) && isShare(wanted.count(), wanted.limit())));
    }

    /** Describes permits as their holder has asked for them: "1 of 3", "read lock" or "write lock". */
    public static String describe(int count, int total) {
        if (total == TOTAL && (count == 1 || count == TOTAL)) {
            return count == 1 ? "read lock" : "write lock";
        }
        return isShare(count, total) ? "1 of " + TOTAL / count : count + " of " + total;
    }

    /** Describes the permits of all holders, as in "2 of 3 permits". While a limit changes, it lists each kind. */
    public static String describe(ListedLock lock) {
        List<Integer> counts = lock.holds().stream().map(ListedHold::permits).toList();
        if (lock.limit() != TOTAL || counts.isEmpty()) {
            return counts.stream().mapToLong(count -> count).sum() + " of " + lock.limit() + " permits";
        }
        return counts.stream()
                .distinct()
                .sorted()
                .map(count -> isShare(count, TOTAL)
                        ? Collections.frequency(counts, count) + " of " + TOTAL / count + " permits"
                        : describe(count, TOTAL))
                .collect(Collectors.joining(", "));
    }

    private static boolean isShare(int count, int total) {
        return total == TOTAL && count >= TOTAL / MAX_LIMIT && count < TOTAL && count == TOTAL / (TOTAL / count);
    }
}
