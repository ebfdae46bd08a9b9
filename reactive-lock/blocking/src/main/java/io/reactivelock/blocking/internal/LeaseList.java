package io.reactivelock.blocking.internal;

import java.lang.ref.WeakReference;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.SequencedSet;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * One thread's leases, in the order in which they were added. A batch job can hold thousands, so only {@link #toList}
 * visits them all. The references are weak, because ShedLock lets a caller abandon an expired lock. Not thread-safe.
 */
final class LeaseList {
    /** The entries by lock name, innermost last. Nested calls and permits give a name several entries. */
    private final Map<String, List<Entry>> byName = new HashMap<>();

    private final SequencedSet<Entry> inOrder = new LinkedHashSet<>();

    private static final class Entry extends WeakReference<BoundLease> {
        final String name;

        Entry(BoundLease lease) {
            super(lease);
            this.name = lease.lease().name();
        }
    }

    void add(BoundLease lease) {
        Entry entry = new Entry(lease);
        inOrder.add(entry);
        byName.computeIfAbsent(entry.name, name -> new ArrayList<>(1)).add(entry);
    }

    void remove(BoundLease lease) {
        Entry entry = entry(lease.lease().name(), known -> known == lease);
        if (entry != null) {
            unlink(entry);
        }
    }

    boolean contains(BoundLease lease) {
        return entry(lease.lease().name(), known -> known == lease) != null;
    }

    /** Returns the innermost lease, or null if the thread has none. */
    @Nullable
    BoundLease innermost() {
        while (!inOrder.isEmpty()) {
            Entry entry = inOrder.getLast();
            BoundLease lease = entry.get();
            if (lease != null) {
                return lease;
            }
            unlink(entry);
        }
        return null;
    }

    /** Returns the innermost lease of a lock name that meets a condition, or null. */
    @Nullable
    BoundLease innermost(String name, Predicate<BoundLease> condition) {
        Entry entry = entry(name, condition);
        return entry == null ? null : entry.get();
    }

    /** Returns a new list, innermost last. Avoids streams, because every call on a fenced connection gets here. */
    List<BoundLease> toList() {
        List<BoundLease> alive = new ArrayList<>(byName.size());
        for (Entry entry : inOrder.toArray(new Entry[0])) {
            BoundLease lease = entry.get();
            if (lease == null) {
                unlink(entry);
            } else {
                alive.add(lease);
            }
        }
        return alive;
    }

    private @Nullable Entry entry(String name, Predicate<BoundLease> condition) {
        List<Entry> entries = byName.getOrDefault(name, Collections.emptyList());
        for (int i = entries.size() - 1; i >= 0; i--) {
            BoundLease lease = entries.get(i).get();
            if (lease != null && condition.test(lease)) {
                return entries.get(i);
            }
        }
        return null;
    }

    private void unlink(Entry entry) {
        inOrder.remove(entry);
        byName.computeIfPresent(entry.name, (name, entries) -> {
            entries.remove(entries.lastIndexOf(entry));
            return entries.isEmpty() ? null : entries;
        });
    }
}
