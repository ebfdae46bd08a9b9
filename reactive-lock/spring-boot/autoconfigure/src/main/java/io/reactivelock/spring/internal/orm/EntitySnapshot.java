package io.reactivelock.spring.internal.orm;

import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Predicate;
import java.util.stream.IntStream;
import org.hibernate.Hibernate;
import org.hibernate.bytecode.enhance.spi.LazyPropertyInitializer;
import org.hibernate.collection.spi.PersistentCollection;
import org.hibernate.engine.spi.EntityEntry;
import org.hibernate.engine.spi.SelfDirtinessTracker;
import org.hibernate.engine.spi.SessionImplementor;
import org.hibernate.persister.collection.CollectionPersister;
import org.hibernate.persister.entity.EntityPersister;
import org.hibernate.proxy.HibernateProxy;
import org.hibernate.type.BasicType;
import org.hibernate.type.CollectionType;
import org.hibernate.type.ComponentType;
import org.hibernate.type.Type;
import org.jspecify.annotations.Nullable;
import org.springframework.dao.OptimisticLockingFailureException;

/** The state of an entity when it was detached. Detects later changes, and copies them to the managed instance. */
final class EntitySnapshot {
    private final Object entity;
    private final Object id;
    private final EntityPersister persister;
    private final String lock;
    private final int version;

    /** A copy of each property, or the elements of a collection. */
    private final @Nullable Object[] state;

    private boolean wasMerged;

    /** The managed entity that has received the changes. */
    private @Nullable Object stored;

    EntitySnapshot(Object entity, EntityEntry entry, SessionImplementor session, String lock) {
        this.entity = entity;
        this.id = entry.getId();
        this.persister = entry.getPersister();
        this.lock = lock;
        this.version = persister.isVersioned()
                ? persister.getVersionMapping().getVersionAttribute().getStateArrayPosition()
                : -1;
        this.state = new Object[persister.getPropertyTypes().length];
        capture(session);
    }

    private void capture(SessionImplementor session) {
        Object[] values = persister.getValues(entity);
        for (int i = 0; i < state.length; i++) {
            Type type = persister.getPropertyTypes()[i];
            state[i] = type.isCollectionType() ? elements(values[i]) : copy(type, values[i], session);
        }
    }

    private static @Nullable Object copy(Type type, @Nullable Object value, SessionImplementor session) {
        return value == LazyPropertyInitializer.UNFETCHED_PROPERTY ? value : type.deepCopy(value, session.getFactory());
    }

    /** Returns a collection's elements without loading it. An uninitialised one can still have queued additions. */
    private static List<Object> elements(@Nullable Object collection) {
        List<Object> elements = new ArrayList<>();
        if (collection instanceof PersistentCollection<?> lazy && !lazy.wasInitialized()) {
            lazy.queuedAdditionIterator().forEachRemaining(elements::add);
        } else if (collection instanceof Collection<?> loaded) {
            elements.addAll(loaded);
        } else if (collection instanceof Map<?, ?> map) {
            elements.addAll(map.values());
        }
        return elements;
    }

    void markMerged(SessionImplementor session) {
        wasMerged = true;
        capture(session);
    }

    /** Compares two values by their database representation, without triggering lazy loading. */
    static boolean isSame(Type type, @Nullable Object one, @Nullable Object other, SessionImplementor session) {
        Object unfetched = LazyPropertyInitializer.UNFETCHED_PROPERTY;
        if (one == other || one == null || other == null || one == unfetched || other == unfetched) {
            return one == other;
        }
        if (type instanceof ComponentType parts) {
            Object[] left = parts.getPropertyValues(one);
            Object[] right = parts.getPropertyValues(other);
            return IntStream.range(0, left.length)
                    .allMatch(i -> isSame(parts.getSubtypes()[i], left[i], right[i], session));
        }
        if (type.isCollectionType()) {
            return false;
        }
        return type.isEqual(one, other, session.getFactory())
                || (type instanceof BasicType<?> basic
                        && Objects.deepEquals(
                                basic.convertToRelationalValue(one), basic.convertToRelationalValue(other)));
    }

    /**
     * Copies the detached entity's changes to the managed instance.
     *
     * @param wasManaged tests whether an object is another entity that was detached for the lock
     */
    void saveChanges(SessionImplementor session, Predicate<Object> wasManaged) {
        Type[] types = persister.getPropertyTypes();
        Object[] now = persister.getValues(entity);
        List<Integer> changed = new ArrayList<>();
        for (int i = 0; i < types.length; i++) {
            if (types[i] instanceof CollectionType collection) {
                requireSaved(i, collection, elements(now[i]), session, wasManaged);
            } else if (i != version
                    && persister.getPropertyUpdateability()[i]
                    && !isSame(types[i], state[i], now[i], session)) {
                changed.add(i);
            }
        }
        if (changed.isEmpty()) {
            return;
        }
        Object managed = Hibernate.unproxy(session.find(persister.getMappedClass(), id));
        if (managed == null) {
            throw conflict("its row has been deleted");
        }
        Object[] row = persister.getValues(managed);
        if (version >= 0 && !wasMerged && !isSame(types[version], state[version], row[version], session)) {
            throw conflict("its row has a newer version");
        }
        for (int i : changed) {
            if (!isSame(types[i], state[i], row[i], session)
                    && !(wasMerged && isSame(types[i], now[i], row[i], session))) {
                throw conflict(
                        "its property '" + persister.getPropertyNames()[i] + "' has another value in the database");
            }
            persister.setValue(managed, i, copy(types[i], now[i], session));
        }
        // A bytecode-enhanced entity tracks only the changes made through its setters.
        if (managed instanceof SelfDirtinessTracker tracker) {
            changed.forEach(i -> tracker.$$_hibernate_trackChange(persister.getPropertyNames()[i]));
        }
        stored = managed;
        capture(session);
    }

    /** Copies the managed instance's version to the detached entity, so that the caller can still save it. */
    void syncVersion() {
        if (stored != null && version >= 0) {
            state[version] = persister.getVersion(stored);
            persister.setValue(entity, version, state[version]);
        }
    }

    /** Rejects a changed collection, unless it is the inverse side of an association whose owning side is saved. */
    private void requireSaved(
            int index,
            CollectionType type,
            List<Object> now,
            SessionImplementor session,
            Predicate<Object> wasManaged) {
        List<?> before = (List<?>) Objects.requireNonNull(state[index]);
        if (before.size() == now.size() && IntStream.range(0, now.size()).allMatch(i -> before.get(i) == now.get(i))) {
            return;
        }
        CollectionPersister mapping =
                session.getFactory().getMappingMetamodel().getCollectionDescriptor(type.getRole());
        boolean isInverseOnly = mapping.isInverse()
                && (!mapping.hasOrphanDelete() || now.containsAll(before))
                && now.stream()
                        .allMatch(element -> element instanceof HibernateProxy
                                || wasManaged.test(element)
                                || session.contains(element));
        if (!isInverseOnly) {
            throw conflict("its collection '" + persister.getPropertyNames()[index] + "' was changed");
        }
    }

    private OptimisticLockingFailureException conflict(String reason) {
        return new OptimisticLockingFailureException(
                "a change to " + persister.getEntityName() + " cannot be saved: the"
                        + " entity was loaded before lock '" + lock + "', and " + reason
                        + "; pass its id, and load it inside the"
                        + " locked method");
    }
}
