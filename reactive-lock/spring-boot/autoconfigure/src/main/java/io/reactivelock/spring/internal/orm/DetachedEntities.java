package io.reactivelock.spring.internal.orm;

import jakarta.persistence.EntityManager;
import java.util.ArrayList;
import java.util.Collections;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.WeakHashMap;
import java.util.concurrent.ConcurrentHashMap;
import org.hibernate.Hibernate;
import org.hibernate.SessionEventListener;
import org.hibernate.engine.spi.EntityEntry;
import org.hibernate.engine.spi.SessionImplementor;
import org.hibernate.engine.spi.Status;
import org.hibernate.event.spi.EventType;
import org.hibernate.event.spi.MergeContext;
import org.hibernate.event.spi.MergeEvent;
import org.hibernate.event.spi.MergeEventListener;
import org.hibernate.persister.entity.EntityPersister;
import org.springframework.dao.OptimisticLockingFailureException;

/**
 * Tracks the entities that were detached from an open Hibernate session when a lock was acquired. The caller still
 * references them, and expects the next commit to save their changes, as it would without a lock. This class saves
 * them, unless the row has changed since it was read. The commit then fails, rather than overwrite another lock
 * holder's update.
 */
@SuppressWarnings("serial") // Hibernate's listeners are serialisable, but an open request is never serialised
final class DetachedEntities implements SessionEventListener {
    private static final Map<Object, DetachedEntities> BY_SESSION = new ConcurrentHashMap<>();
    private static final Set<Object> FACTORIES =
            Collections.synchronizedSet(Collections.newSetFromMap(new WeakHashMap<>()));

    private final SessionImplementor session;
    private final IdentityHashMap<Object, EntitySnapshot> snapshots = new IdentityHashMap<>();

    private DetachedEntities(SessionImplementor session) {
        this.session = session;
    }

    static boolean exist() {
        return !BY_SESSION.isEmpty();
    }

    /**
     * Takes snapshots of the entities of a session that is about to be cleared.
     *
     * @return false if the JPA provider is not Hibernate
     * @throws IllegalStateException if an entity has unsaved changes
     */
    static boolean watch(EntityManager entities, String lock) {
        if (!(entities.getDelegate() instanceof SessionImplementor session)) {
            return false;
        }
        if (isDirty(session)) {
            throw new IllegalStateException("an entity was changed before lock '" + lock + "' and has not been saved;"
                    + " load and change it inside the lock, or save it first");
        }
        for (Map.Entry<Object, EntityEntry> one : entries(session)) {
            EntityEntry entry = one.getValue();
            if (entry.getStatus() == Status.MANAGED && entry.getPersister().isMutable()) {
                of(session).snapshots.put(one.getKey(), new EntitySnapshot(one.getKey(), entry, session, lock));
            }
        }
        disconnect(entities);
        return true;
    }

    /** Releases the session's connection, because threads that wait for the lock could otherwise starve its holder. */
    static void disconnect(EntityManager entities) {
        if (entities.getDelegate() instanceof SessionImplementor session) {
            session.getJdbcCoordinator().getLogicalConnection().manualDisconnect();
        }
    }

    private static List<Map.Entry<Object, EntityEntry>> entries(SessionImplementor session) {
        return List.of(session.getPersistenceContextInternal().reentrantSafeEntityEntries());
    }

    /**
     * Returns whether the session has real changes. Hibernate considers every converted value without {@code equals}
     * dirty, so the unchanged ones are hidden from it during the check.
     */
    private static boolean isDirty(SessionImplementor session) {
        if (!session.isDirty()) {
            return false;
        }
        List<Runnable> undo = new ArrayList<>();
        try {
            for (Map.Entry<Object, EntityEntry> one : entries(session)) {
                Object[] loaded = one.getValue().getLoadedState();
                EntityPersister persister = one.getValue().getPersister();
                Object[] now = loaded == null ? new Object[0] : persister.getValues(one.getKey());
                for (int i = 0; i < now.length; i++) {
                    Object before = loaded[i];
                    int index = i;
                    if (before != now[i]
                            && EntitySnapshot.isSame(persister.getPropertyTypes()[i], before, now[i], session)) {
                        loaded[i] = now[i];
                        undo.add(() -> loaded[index] = before);
                    }
                }
            }
            return session.isDirty();
        } finally {
            undo.forEach(Runnable::run);
        }
    }

    private static DetachedEntities of(SessionImplementor session) {
        return BY_SESSION.computeIfAbsent(session, first -> {
            if (FACTORIES.add(session.getFactory())) {
                session.getFactory()
                        .getEventEngine()
                        .getListenerRegistry()
                        .appendListeners(EventType.MERGE, new MergeListener());
            }
            DetachedEntities created = new DetachedEntities(session);
            session.addEventListeners(created);
            return created;
        });
    }

    /**
     * Copies the changes of the detached entities into the session, before it commits.
     *
     * @throws OptimisticLockingFailureException if a change cannot be saved
     */
    static void saveChanges(EntityManager entities) {
        DetachedEntities own = BY_SESSION.get(entities.getDelegate());
        if (own != null) {
            List.copyOf(own.snapshots.values())
                    .forEach(snapshot -> snapshot.saveChanges(own.session, own.snapshots::containsKey));
        }
    }

    /** Drops the snapshots after a rollback, as Spring clears the session, so no later commit saves their changes. */
    @Override
    public void transactionCompletion(boolean isCommitted) {
        if (isCommitted) {
            snapshots.values().forEach(EntitySnapshot::syncVersion);
        } else {
            snapshots.clear();
        }
    }

    @Override
    public void end() {
        BY_SESSION.remove(session);
    }

    /** Records which detached entities the application has merged itself. */
    private static final class MergeListener implements MergeEventListener {
        @Override
        public void onMerge(MergeEvent event) {
            DetachedEntities own = BY_SESSION.get(event.getSession());
            if (own == null || !Hibernate.isInitialized(event.getOriginal())) {
                return;
            }
            EntitySnapshot merged = own.snapshots.get(Hibernate.unproxy(event.getOriginal()));
            if (merged != null) {
                merged.markMerged(event.getSession());
            }
        }

        @Override
        public void onMerge(MergeEvent event, MergeContext cascade) {
            onMerge(event);
        }
    }
}
