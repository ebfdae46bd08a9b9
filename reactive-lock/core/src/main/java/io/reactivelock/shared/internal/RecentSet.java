package io.reactivelock.shared.internal;

import java.util.LinkedHashSet;
import java.util.SequencedSet;
import org.jspecify.annotations.Nullable;

/** A thread-safe set that keeps only its newest elements. */
public final class RecentSet<T> {
    private final int limit;
    private final SequencedSet<T> oldestFirst = new LinkedHashSet<>();

    public RecentSet(int limit) {
        this.limit = limit;
    }

    /** Adds an element, and returns the element that had to make room, or null. */
    public synchronized @Nullable T add(T element) {
        oldestFirst.add(element);
        return oldestFirst.size() > limit ? oldestFirst.removeFirst() : null;
    }

    public synchronized void remove(T element) {
        oldestFirst.remove(element);
    }

    public synchronized boolean contains(T element) {
        return oldestFirst.contains(element);
    }
}
