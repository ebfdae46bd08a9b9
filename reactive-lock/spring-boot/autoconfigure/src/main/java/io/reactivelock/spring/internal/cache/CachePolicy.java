package io.reactivelock.spring.internal.cache;

import io.reactivelock.shared.internal.bytecode.CacheInventory;
import io.reactivelock.shared.internal.bytecode.CacheInventory.Operation;
import java.lang.reflect.Method;
import java.util.Collection;
import java.util.concurrent.atomic.AtomicInteger;
import org.springframework.cache.Cache;

/**
 * Decides how a holder sees the caches of one operation.
 *
 * @param bypasses whether a holder's reads can miss. The rows of a failed holder are evicted in any case
 */
record CachePolicy(CacheInventory inventory, boolean bypasses) {
    Collection<? extends Cache> view(
            Holder holder, Method method, Operation operation, Collection<? extends Cache> caches) {
        if (!inventory.holdsRows(operation)) {
            return caches;
        }
        boolean isBypassed = bypasses && inventory.canBeOutdated(operation) && !holder.isOutermostCallOf(method);
        AtomicInteger hiddenEntries = new AtomicInteger();
        return caches.stream()
                .map(cache -> new HolderCache(cache, holder, isBypassed, hiddenEntries))
                .toList();
    }
}
