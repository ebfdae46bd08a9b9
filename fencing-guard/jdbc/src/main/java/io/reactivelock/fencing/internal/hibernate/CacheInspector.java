package io.reactivelock.fencing.internal.hibernate;

import io.reactivelock.shared.internal.framework.AnnotatedLocks;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Consumer;
import java.util.function.Predicate;
import org.hibernate.CacheMode;
import org.hibernate.engine.spi.SessionFactoryImplementor;
import org.hibernate.persister.entity.EntityPersister;
import org.hibernate.query.named.NamedQueryMemento;

/** Finds the data of a persistence unit of which Hibernate's caches can hold an outdated copy. */
public final class CacheInspector {
    private CacheInspector() {}

    /** Throws {@link IllegalStateException} if a read would use the caches even if its session bypasses them. */
    public static void requireBypassable(SessionFactoryImplementor unit) {
        List<String> problems = new ArrayList<>();
        Set<String> naturalIds = entities(unit, EntityPersister::hasNaturalIdCache);
        if (!naturalIds.isEmpty()) {
            problems.add("Hibernate's second-level cache holds the natural IDs of " + naturalIds + ", which a"
                    + " lock cannot bypass. A holder can load the wrong entity after another instance has changed or"
                    + " reused an ID. Remove @NaturalIdCache.");
        }
        Set<String> queries = queriesThatReadTheCache(unit);
        if (!queries.isEmpty()) {
            problems.add("The named queries " + queries + " have their own cache mode, so a lock holder can read an"
                    + " outdated copy of their results from the second-level cache. Declare them with JPA's"
                    + " annotations and no cache mode, or set cacheRetrieveMode = BYPASS.");
        }
        if (!problems.isEmpty()) {
            throw new IllegalStateException(String.join(" ", problems) + " If all instances share one consistent"
                    + " cache, set " + AnnotatedLocks.BYPASS_CACHE + "=false.");
        }
    }

    private static Set<String> entities(SessionFactoryImplementor unit, Predicate<EntityPersister> filter) {
        Set<String> names = new TreeSet<>();
        unit.getMappingMetamodel().forEachEntityDescriptor(entity -> {
            if (filter.test(entity)) {
                names.add(entity.getEntityName());
            }
        });
        return names;
    }

    /** A query that is not cacheable still loads the associations of its results from the cache. */
    private static Set<String> queriesThatReadTheCache(SessionFactoryImplementor unit) {
        boolean cachesEntities = !entities(unit, entity -> entity.canReadFromCache() && entity.isMutable())
                .isEmpty();
        boolean cachesQueries = unit.getSessionFactoryOptions().isQueryCacheEnabled();
        Set<String> names = new TreeSet<>();
        Consumer<NamedQueryMemento<?>> inspect = query -> {
            CacheMode own = query.getCacheMode();
            boolean isCached = cachesQueries && Boolean.TRUE.equals(query.getCacheable());
            if (own != null && own.isGetEnabled() && (cachesEntities || isCached)) {
                names.add(query.getRegistrationName());
            }
        };
        unit.getQueryEngine().getNamedObjectRepository().visitSqmQueryMementos(inspect::accept);
        unit.getQueryEngine().getNamedObjectRepository().visitNativeQueryMementos(inspect::accept);
        return names;
    }
}
