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

/** The state of one entity when a lock detached it, and the transfer of its later changes to the managed entity. */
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
        take(session);
    }

    private void take(SessionImplementor session) {
        Object[] values = persister.getValues(entity);
        for (int i = 0; i < state.length; i++) {
            Type type = persister.getPropertyTypes()[i];
            state[i] = type.isCollectionType() ? elements(values[i]) : copy(type, values[i], session);
        }
    }

    private static @Nullable Object copy(Type type, @Nullable Object value, SessionImplementor session) {
        return value == LazyPropertyInitializer.UNFETCHED_PROPERTY ? value : type.deepCopy(value, session.getFactory());
    }

    /** An unloaded collection can still have received elements. */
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

    void noteMerge(SessionImplementor session) {
        wasMerged = true;
        take(session);
    }

    /** Compares as the database would, and loads nothing. */
    static boolean isSame(Type type, @Nullable Object one, @Nullable Object other, SessionImplementor session) {
        Object unfetched = LazyPropertyInitializer.UNFETCHED_PROPERTY;
        if (one == other || one == null || other == null || one == unfetched || other == unfetched) {
            return one == other;
        }
        if (type instanceof ComponentType parts) {
            Object[] ofOne = parts.getPropertyValues(one);
            Object[] ofOther = parts.getPropertyValues(other);
            return IntStream.range(0, ofOne.length)
                    .allMatch(i -> isSame(parts.getSubtypes()[i], ofOne[i], ofOther[i], session));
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
     * Gives the managed entity the changes of the detached one.
     *
     * @param wasManaged tells whether an object is another entity that the lock has detached
     */
    void storeChanges(SessionImplementor session, Predicate<Object> wasManaged) {
        Type[] types = persister.getPropertyTypes();
        Object[] now = persister.getValues(entity);
        List<Integer> changed = new ArrayList<>();
        for (int i = 0; i < types.length; i++) {
            if (types[i] instanceof CollectionType collection) {
                requireStored(i, collection, elements(now[i]), session, wasManaged);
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
            throw refusal("its row is gone");
        }
        Object[] row = persister.getValues(managed);
        if (version >= 0 && !wasMerged && !isSame(types[version], state[version], row[version], session)) {
            throw refusal("its row has a newer version");
        }
        for (int i : changed) {
            if (!isSame(types[i], state[i], row[i], session)
                    && !(wasMerged && isSame(types[i], now[i], row[i], session))) {
                throw refusal("its property '" + persister.getPropertyNames()[i] + "' has another value by now");
            }
            persister.setValue(managed, i, copy(types[i], now[i], session));
        }
        // An enhanced entity reports only the changes that pass its setters.
        if (managed instanceof SelfDirtinessTracker tracker) {
            changed.forEach(i -> tracker.$$_hibernate_trackChange(persister.getPropertyNames()[i]));
        }
        stored = managed;
        take(session);
    }

    /** Gives the entity the version of its managed copy, so that the caller can still save it. */
    void followVersion() {
        if (stored != null && version >= 0) {
            state[version] = persister.getVersion(stored);
            persister.setValue(entity, version, state[version]);
        }
    }

    /** A collection needs no transfer if it only mirrors the other side of an association, which is stored itself. */
    private void requireStored(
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
        boolean isMirror = mapping.isInverse()
                && (!mapping.hasOrphanDelete() || now.containsAll(before))
                && now.stream()
                        .allMatch(element -> element instanceof HibernateProxy
                                || wasManaged.test(element)
                                || session.contains(element));
        if (!isMirror) {
            throw refusal("its collection '" + persister.getPropertyNames()[index] + "' was changed");
        }
    }

    private OptimisticLockingFailureException refusal(String reason) {
        return new OptimisticLockingFailureException(
                "a change of " + persister.getEntityName() + " cannot be stored: the"
                        + " entity was loaded before lock '" + lock + "', and " + reason
                        + "; pass its id, and load it inside the"
                        + " locked method");
    }
}
