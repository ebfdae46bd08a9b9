package io.reactivelock.blocking.internal;

import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.WeakHashMap;

/**
 * Aliases for a pool's fence key. A guard can be created on a proxy or router, while the pools inside it check the
 * statements. A lease that is restricted to that guard must apply to those pools too. Thread-safe.
 */
public final class PoolKeys {
    /** Weak on both sides, because a wrapper refers to its pool. */
    private static final Map<Object, Set<Object>> KEYS = new WeakHashMap<>();

    private PoolKeys() {}

    /** Makes a key an alias of the pool. */
    public static synchronized void add(Object pool, Object key) {
        KEYS.computeIfAbsent(pool, first -> Collections.newSetFromMap(new WeakHashMap<>()))
                .add(key);
    }

    /** Makes a wrapper and all its aliases refer to the pool too. */
    static synchronized void addWrapper(Object pool, Object wrapper) {
        if (!isAlias(wrapper, pool)) {
            add(pool, wrapper);
            List.copyOf(KEYS.getOrDefault(wrapper, Set.of())).forEach(key -> add(pool, key));
        }
    }

    /** Returns whether a key is the pool or one of its aliases. */
    public static boolean refersTo(Object key, Object pool) {
        return key.equals(pool) || isAlias(key, pool);
    }

    private static synchronized boolean isAlias(Object key, Object pool) {
        return KEYS.getOrDefault(pool, Set.of()).contains(key);
    }
}
