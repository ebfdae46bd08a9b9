package io.reactivelock.fencing.internal.hibernate;

import static io.reactivelock.shared.internal.reflection.ForeignMember.method;

import io.reactivelock.shared.internal.framework.AnnotatedLocks;
import io.reactivelock.shared.internal.reflection.ForeignMember;
import io.reactivelock.shared.internal.reflection.ForeignType;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.Predicate;
import org.hibernate.CacheMode;
import org.hibernate.engine.spi.SessionFactoryImplementor;
import org.hibernate.persister.entity.EntityPersister;

/** Finds the data of a persistence unit of which Hibernate's caches can hold an outdated copy. */
public final class CacheInspector {
    // Hibernate 8 has moved the types of named queries, and lists them with another method.
    private static final ForeignType REPOSITORY = type(
            "org.hibernate.query.named.NamedObjectRepository", "org.hibernate.query.named.spi.NamedObjectRepository");
    private static final ForeignType QUERY =
            type("org.hibernate.query.named.NamedQueryMemento", "org.hibernate.query.named.spi.NamedSelectionMemento");
    private static final ForeignMember GET_REPOSITORY =
            method(type("org.hibernate.query.spi.QueryEngine"), "getNamedObjectRepository");
    private static final ForeignMember VISIT_HQL =
            method(REPOSITORY, "visitSqmQueryMementos", Consumer.class.getName());
    private static final ForeignMember VISIT_SQL =
            method(REPOSITORY, "visitNativeQueryMementos", Consumer.class.getName());
    private static final ForeignMember VISIT_ALL = method(REPOSITORY, "forEachNamedQuery", BiConsumer.class.getName());
    private static final ForeignMember NAME = method(QUERY, "getRegistrationName");
    private static final ForeignMember CACHE_MODE = method(QUERY, "getCacheMode");
    private static final ForeignMember CACHEABLE = method(QUERY, "getCacheable");

    private CacheInspector() {}

    private static ForeignType type(String... names) {
        return new ForeignType(member -> member.setAccessible(true), names);
    }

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
        try {
            for (Object query : cachesEntities || cachesQueries ? namedQueries(unit) : List.of()) {
                boolean isCached = cachesQueries && Boolean.TRUE.equals(CACHEABLE.of(query));
                if (CACHE_MODE.of(query) instanceof CacheMode own
                        && own.isGetEnabled()
                        && (cachesEntities || isCached)) {
                    names.add(String.valueOf(NAME.of(query)));
                }
            }
        } catch (ReflectiveOperationException e) {
            throw new IllegalStateException(
                    "Locks cannot check the cache modes of named queries in this version of"
                            + " Hibernate. Use a supported version of Hibernate ORM",
                    e);
        }
        return names;
    }

    private static List<Object> namedQueries(SessionFactoryImplementor unit) throws ReflectiveOperationException {
        Object repository = GET_REPOSITORY.of(unit.getQueryEngine());
        List<Object> queries = new ArrayList<>();
        try {
            VISIT_ALL.call(repository, (BiConsumer<String, Object>) (_, query) -> queries.add(query));
        } catch (ReflectiveOperationException beforeHibernate8) {
            VISIT_HQL.call(repository, (Consumer<Object>) queries::add);
            VISIT_SQL.call(repository, (Consumer<Object>) queries::add);
        }
        return queries;
    }
}
