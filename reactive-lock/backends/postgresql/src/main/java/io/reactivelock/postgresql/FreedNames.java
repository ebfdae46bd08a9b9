package io.reactivelock.postgresql;

import java.util.concurrent.atomic.AtomicIntegerArray;

/**
 * The names that this client has recently released without waiters. Such a lock probably has a row and is free, so the
 * cheapest statement can take it. Thread-safe.
 *
 * <p>The server checks every grant, so a wrong guess only costs time. The table therefore keeps hash codes in 64 KB,
 * and a new name replaces an older name in the same slot.
 */
final class FreedNames {
    private static final int SLOT_BITS = 14;
    private static final int EMPTY = 0;

    /** The multiplier of Fibonacci hashing, which spreads similar names such as order:41 and order:42. */
    private static final int GOLDEN_RATIO = 0x9E3779B9;

    private final AtomicIntegerArray slots = new AtomicIntegerArray(1 << SLOT_BITS);

    void add(String name) {
        int hash = hash(name);
        slots.set(slot(hash), hash);
    }

    /** Forgets the name, and returns whether it was known. */
    boolean remove(String name) {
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
