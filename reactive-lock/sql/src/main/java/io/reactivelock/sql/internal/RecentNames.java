package io.reactivelock.sql.internal;

import java.util.concurrent.atomic.AtomicIntegerArray;

/**
 * A lossy set of lock names, such as those recently released or contended. The PostgreSQL and MySQL backends use it to
 * guess the state of a lock's row, and so to try the cheapest statement first. Thread-safe.
 *
 * <p>The server checks every grant, so a wrong guess only costs time. The set therefore keeps only hash codes, in 64
 * KB, and a new name replaces an older name in the same slot.
 */
public final class RecentNames {
    private static final int SLOT_BITS = 14;
    private static final int EMPTY = 0;

    /** The multiplier of Fibonacci hashing, which spreads similar names such as order:41 and order:42. */
    private static final int GOLDEN_RATIO = 0x9E3779B9;

    private final AtomicIntegerArray slots = new AtomicIntegerArray(1 << SLOT_BITS);

    public void add(String name) {
        int hash = hash(name);
        slots.set(slot(hash), hash);
    }

    /** Forgets the name's hash, and returns whether it was present. Another name may have added the same hash. */
    public boolean remove(String name) {
        int hash = hash(name);
        return slots.compareAndSet(slot(hash), hash, EMPTY);
    }

    /** Returns an odd number, which cannot be mistaken for an empty slot. */
    private static int hash(String name) {
        return (name.hashCode() * GOLDEN_RATIO) | 1;
    }

    private static int slot(int hash) {
        return hash >>> (Integer.SIZE - SLOT_BITS);
    }
}
