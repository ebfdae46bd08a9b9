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
 * The entities that a lock has detached from an open session of Hibernate. The caller still has them, and expects that the
 * next commit stores their changes, as it does without a lock. This class keeps that promise, unless the row has changed
 * since the caller's read: the commit then fails, because the change would overwrite another holder's.
 */
@SuppressWarnings("serial") // Hibernate's listeners are serialisable, but an open request is never serialised
final class DetachedEntities implements SessionEventListener {
    private static final Map<Object, DetachedEntities> OF_SESSIONS = new ConcurrentHashMap<>();
    private static final Set<Object> FACTORIES =
            Collections.synchronizedSet(Collections.newSetFromMap(new WeakHashMap<>()));

    private final SessionImplementor session;
    private final IdentityHashMap<Object, EntitySnapshot> snapshots = new IdentityHashMap<>();

    private DetachedEntities(SessionImplementor session) {
        this.session = session;
    }

    static boolean exist() {
        return !OF_SESSIONS.isEmpty();
    }

    /**
     * Remembers the entities of a session that is about to be cleared, and returns false if it is not Hibernate's.
     *
     * @throws IllegalStateException if an entity has changes that are not stored
     */
    static boolean watch(EntityManager entities, String lock) {
        if (!(entities.getDelegate() instanceof SessionImplementor session)) {
            return false;
        }
        if (isDirty(session)) {
            throw new IllegalStateException("an entity was changed before lock '" + lock + "' and is not stored;"
                    + " load and change it inside the lock, or store it before");
        }
        for (Map.Entry<Object, EntityEntry> one : entries(session)) {
            if (one.getValue().getStatus() == Status.MANAGED
                    && one.getValue().getPersister().isMutable()) {
                of(session)
                        .snapshots
                        .put(one.getKey(), new EntitySnapshot(one.getKey(), one.getValue(), session, lock));
            }
        }
        disconnect(entities);
        return true;
    }

    /** Returns the session's connection, because waiters would otherwise leave none for the holder. */
    static void disconnect(EntityManager entities) {
        if (entities.getDelegate() instanceof SessionImplementor session) {
            session.getJdbcCoordinator().getLogicalConnection().manualDisconnect();
        }
    }

    private static List<Map.Entry<Object, EntityEntry>> entries(SessionImplementor session) {
        return List.of(session.getPersistenceContextInternal().reentrantSafeEntityEntries());
    }

    /** Hibernate takes each converted value without {@code equals} for changed, so it is shown only the true changes. */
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
        return OF_SESSIONS.computeIfAbsent(session, first -> {
            if (FACTORIES.add(session.getFactory())) {
                session.getFactory()
                        .getEventEngine()
                        .getListenerRegistry()
                        .appendListeners(EventType.MERGE, new Merges());
            }
            DetachedEntities created = new DetachedEntities(session);
            session.addEventListeners(created);
            return created;
        });
    }

    /**
     * @throws OptimisticLockingFailureException if a change cannot be stored
     */
    static void storeChanges(EntityManager entities) {
        DetachedEntities own = OF_SESSIONS.get(entities.getDelegate());
        if (own != null) {
            List.copyOf(own.snapshots.values())
                    .forEach(snapshot -> snapshot.storeChanges(own.session, own.snapshots::containsKey));
        }
    }

    /** Spring clears a session after a rollback, so no later commit may store the changes of the failed call. */
    @Override
    public void transactionCompletion(boolean isCommitted) {
        if (isCommitted) {
            snapshots.values().forEach(EntitySnapshot::followVersion);
        } else {
            snapshots.clear();
        }
    }

    @Override
    public void end() {
        OF_SESSIONS.remove(session);
    }

    /** Notes the entities whose changes the application has stored itself. */
    private static final class Merges implements MergeEventListener {
        @Override
        public void onMerge(MergeEvent event) {
            DetachedEntities own = OF_SESSIONS.get(event.getSession());
            if (own == null || !Hibernate.isInitialized(event.getOriginal())) {
                return;
            }
            EntitySnapshot merged = own.snapshots.get(Hibernate.unproxy(event.getOriginal()));
            if (merged != null) {
                merged.noteMerge(event.getSession());
            }
        }

        @Override
        public void onMerge(MergeEvent event, MergeContext cascade) {
            onMerge(event);
        }
    }
}
