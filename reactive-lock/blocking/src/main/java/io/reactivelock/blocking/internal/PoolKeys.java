package io.reactivelock.blocking.internal;

import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.WeakHashMap;

/**
 * The further keys under which callers know the fence of a pool. A guard can be built on a proxy or a router, while the
 * pools below check the statements. A lease that names that guard must reach those pools too. Thread-safe.
 */
public final class PoolKeys {
    /** Weak on both sides, because a wrapper refers to its pool. */
    private static final Map<Object, Set<Object>> KEYS = new WeakHashMap<>();

    private PoolKeys() {}

    /** Notes that a lease for the key is also a lease for the pool. */
    public static synchronized void add(Object pool, Object key) {
        KEYS.computeIfAbsent(pool, first -> Collections.newSetFromMap(new WeakHashMap<>()))
                .add(key);
    }

    /** Notes that each lease for a wrapper is also a lease for the pool. */
    static synchronized void addWrapper(Object pool, Object wrapper) {
        if (!isFurtherKey(wrapper, pool)) {
            add(pool, wrapper);
            List.copyOf(KEYS.getOrDefault(wrapper, Set.of())).forEach(key -> add(pool, key));
        }
    }

    /** Tells whether a key means a pool. */
    public static boolean means(Object key, Object pool) {
        return key.equals(pool) || isFurtherKey(key, pool);
    }

    private static synchronized boolean isFurtherKey(Object key, Object pool) {
        return KEYS.getOrDefault(pool, Set.of()).contains(key);
    }
}
