package io.reactivelock.shared.internal.bytecode;

import java.lang.reflect.Method;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;

/**
 * Knows which cached methods can read a database, and which caches the application updates or evicts. Where a cache's
 * name is known only at run time, every cache counts.
 */
public final class CacheInventory {
    private final LoaderInspector inspector;
    private final Map<Operation, Boolean> readsDatabase = new HashMap<>();
    private final Set<Operation> entityUpdates = new HashSet<>();
    private final Names read = new Names();
    private final Names loaded = new Names();
    private final Names updated = new Names();

    /** One use of caches by a method. Its {@code id} distinguishes it from those of other methods. */
    public record Operation(Object id, Set<String> caches, boolean isRead) {}

    /** @param usesCachesDirectly whether the application can update any cache without an annotation */
    public CacheInventory(LoaderInspector inspector, boolean usesCachesDirectly) {
        this.inspector = inspector;
        updated.isAll = usesCachesDirectly;
    }

    /**
     * Returns whether the database can replace an operation's values. Of other values, the cache has the only copy. An
     * update of a counter may use SQL too, so an update's code decides only if no cached method reads its cache.
     */
    public boolean holdsRows(Operation operation) {
        if (operation.isRead() || !read.includes(operation)) {
            return readsDatabase.getOrDefault(operation, true);
        }
        return loaded.includes(operation) || entityUpdates.contains(operation);
    }

    /** Returns whether an operation's hit may be outdated. A cache that nothing updates has constant data. */
    public boolean canBeOutdated(Operation operation) {
        return operation.isRead() && holdsRows(operation) && updated.includes(operation);
    }

    /** Records an operation of a bean. Add all of them before the first query. */
    public void add(Operation operation, Class<?> bean, Method method) {
        boolean usesRows = inspector.readsDatabase(bean, method);
        readsDatabase.merge(operation, usesRows, Boolean::logicalOr);
        (operation.isRead() ? read : updated).add(operation);
        if (usesRows && operation.isRead()) {
            loaded.add(operation);
        } else if (usesRows && DatabaseTypes.returnsEntity(bean, method)) {
            entityUpdates.add(operation);
        }
    }

    private static final class Names {
        private final Set<String> names = new HashSet<>();
        private boolean isAll;

        void add(Operation operation) {
            names.addAll(operation.caches());
            isAll |= operation.caches().isEmpty();
        }

        boolean includes(Operation operation) {
            Set<String> own = operation.caches();
            return isAll || (own.isEmpty() ? !names.isEmpty() : !Collections.disjoint(names, own));
        }
    }
}
