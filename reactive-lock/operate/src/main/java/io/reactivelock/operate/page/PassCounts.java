package io.reactivelock.operate.page;

import io.reactivelock.spi.ListedLock;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** The counts of one pass, in memory that does not grow with the store. Thread-safe. */
final class PassCounts {
    static final int MAX_GROUPS = 200;
    private static final int SHOWN_GROUPS = 8;

    private final long started;
    private final Ranking ranking = new Ranking();
    private final Count all = new Count();
    private final Map<String, Count> groups = new HashMap<>();

    /** The names without a colon, and the groups beyond the limit. */
    private final Count ungrouped = new Count();

    private @Nullable Long ended;

    PassCounts(long started) {
        this.started = started;
    }

    synchronized void add(LockSource source, List<ListedLock> locks) {
        long now = source.now();
        for (ListedLock lock : locks) {
            LockSnapshot seen = new LockSnapshot(source, lock, now);
            ranking.add(seen);
            all.add(seen);
            group(lock.name()).add(seen);
        }
    }

    synchronized void end(long now) {
        ended = now;
    }

    synchronized List<LockSnapshot> rows() {
        return ranking.rows();
    }

    synchronized PageJson figures(long now) {
        return all.json(now).put("startedAgo", now - started).put("endedAgo", ended == null ? null : now - ended);
    }

    /** Returns the busiest groups, and then one entry without a name for all other locks. */
    synchronized List<PageJson> groups(long now) {
        List<Map.Entry<String, Count>> sorted = groups.entrySet().stream()
                .sorted(Map.Entry.<String, Count>comparingByValue(Count.BUSIEST_FIRST)
                        .thenComparing(Map.Entry.comparingByKey()))
                .toList();
        Count others = new Count();
        others.add(ungrouped);
        List<PageJson> shown = new ArrayList<>();
        for (Map.Entry<String, Count> group : sorted) {
            if (shown.size() < SHOWN_GROUPS) {
                shown.add(group.getValue().json(now).put("name", group.getKey()));
            } else {
                others.add(group.getValue());
            }
        }
        if (others.held + others.waiting > 0) {
            shown.add(others.json(now));
        }
        return shown;
    }

    private Count group(String name) {
        int colon = name.indexOf(':');
        if (colon <= 0) {
            return ungrouped;
        }
        String group = name.substring(0, colon);
        return groups.size() < MAX_GROUPS
                ? groups.computeIfAbsent(group, key -> new Count())
                : groups.getOrDefault(group, ungrouped);
    }

    private static final class Count {
        static final Comparator<Count> BUSIEST_FIRST = Comparator.<Count>comparingLong(count -> count.waiting)
                .thenComparingLong(count -> count.held)
                .reversed();

        long held;
        long waiting;
        long awaited;
        long since = LockSnapshot.UNKNOWN;

        void add(LockSnapshot seen) {
            held += seen.lock().holds().isEmpty() ? 0 : 1;
            waiting += seen.lock().waiting();
            awaited += seen.lock().waiting() > 0 ? 1 : 0;
            since = Math.min(since, seen.heldSince());
        }

        void add(Count other) {
            held += other.held;
            waiting += other.waiting;
            awaited += other.awaited;
            since = Math.min(since, other.since);
        }

        PageJson json(long now) {
            return new PageJson()
                    .put("held", held)
                    .put("waiting", waiting)
                    .put("awaited", awaited)
                    .put("longest", since == LockSnapshot.UNKNOWN ? null : now - since);
        }
    }
}
