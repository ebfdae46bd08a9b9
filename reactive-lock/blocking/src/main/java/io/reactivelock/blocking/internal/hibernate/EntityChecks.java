package io.reactivelock.blocking.internal.hibernate;

import static io.reactivelock.blocking.internal.hibernate.EntityHistory.sessionOf;

import jakarta.persistence.OptimisticLockException;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.UnaryOperator;
import org.hibernate.collection.spi.AbstractPersistentCollection;
import org.hibernate.engine.spi.SessionFactoryImplementor;
import org.hibernate.engine.spi.SessionImplementor;
import org.hibernate.event.service.spi.EventListenerRegistry;
import org.hibernate.event.spi.AbstractCollectionEvent;
import org.hibernate.event.spi.AbstractPreDatabaseOperationEvent;
import org.hibernate.event.spi.EventType;
import org.hibernate.event.spi.LoadEvent;
import org.hibernate.event.spi.LoadEventListener;
import org.hibernate.event.spi.MergeEvent;
import org.hibernate.persister.entity.EntityPersister;
import org.hibernate.resource.jdbc.spi.LogicalConnectionImplementor;
import org.jspecify.annotations.Nullable;

/** Connects the checks of this package to a blocking persistence unit, and holds what its sessions share. Thread-safe. */
public final class EntityChecks {
    final Values values;
    final EntityHistory history;
    final MappedTables tables;

    /** The types of which a read by ID has succeeded. Others may only map the result of a native query. */
    final Set<EntityPersister> readableTypes = ConcurrentHashMap.newKeySet();

    private final OverwriteCheck overwrites;
    private final UnaryOperator<RuntimeException> translation;

    private EntityChecks(SessionFactoryImplementor unit, UnaryOperator<RuntimeException> translation) {
        this.overwrites = new OverwriteCheck(unit, _ -> Hold.ofThread());
        this.values = new Values(unit);
        this.history = overwrites.history;
        this.tables = new MappedTables(unit);
        this.translation = translation;
    }

    /**
     * Returns a unit's checks. The first call adds their listeners.
     *
     * @param translation turns a conflict into the framework's exception
     * @throws IllegalStateException if this version of Hibernate does not let the checks see a load
     */
    public static EntityChecks of(SessionFactoryImplementor unit, UnaryOperator<RuntimeException> translation) {
        EntityChecks checks = registered(unit);
        if (checks != null) {
            return checks;
        }
        synchronized (EntityChecks.class) {
            checks = registered(unit);
            if (checks == null) {
                LoadWatch.requireHook(unit.getClass());
                checks = new EntityChecks(unit, translation);
                checks.listenTo(unit.getEventEngine().getListenerRegistry());
            }
            return checks;
        }
    }

    /** Asks the unit, because a static map would keep it from being collected. */
    private static @Nullable EntityChecks registered(SessionFactoryImplementor unit) {
        List<EntityChecks> found = new ArrayList<>(1);
        unit.getEventEngine()
                .getListenerRegistry()
                .getEventListenerGroup(EventType.LOAD)
                .fireEventOnEachListener(found, (listener, list) -> {
                    if (listener instanceof Loads own) {
                        list.add(own.checks());
                    }
                });
        return found.isEmpty() ? null : found.getFirst();
    }

    /** Notes the database of a session's connection, before it releases that. {@link #mark} depends on it. */
    public static void rememberDatabase(SessionImplementor session) {
        SameRows.remember(session);
    }

    /**
     * Marks a session's entities as older than a lock that the thread now holds.
     *
     * @param arguments null if the holder has none, and so can reach every entity through its local variables
     * @param hasTransactions false for a session that only reads, in which no transaction can have selected a tenant
     */
    public void mark(SessionImplementor session, String lock, @Nullable Object arguments, boolean hasTransactions) {
        if (session.getPersistenceContextInternal().getNumberOfManagedEntities() > 0) {
            EarlierEntities earlier = LoadWatch.entitiesOf(session);
            if (earlier == null) {
                earlier = new EarlierEntities(session, this);
                LoadWatch.install(session.getPersistenceContextInternal(), earlier);
            }
            LogicalConnectionImplementor link = session.getJdbcCoordinator().getLogicalConnection();
            boolean wasConnected = link.isPhysicallyConnected();
            try {
                earlier.mark(lock, arguments, hasTransactions);
            } finally {
                if (!wasConnected && !session.isTransactionInProgress()) {
                    // The method may need the pool's last connection, or select another database.
                    link.manualDisconnect();
                }
            }
        }
    }

    RuntimeException translate(OptimisticLockException conflict) {
        return translation.apply(conflict);
    }

    /** A JPA transaction manager translates the failure of a commit itself, and understands only JPA's exceptions. */
    RuntimeException forCommit(OptimisticLockException conflict) {
        return values.unit().getSessionFactoryOptions().isJpaBootstrap()
                ? EntityConflictException.forCommit(conflict)
                : translate(conflict);
    }

    private void listenTo(EventListenerRegistry listeners) {
        listeners.prependListeners(EventType.MERGE, new MergeListener(true) {
            @Override
            public void onMerge(MergeEvent event) {
                translating(() -> overwrites.beforeMerge(event).ifPresent(OverwriteCheck.Comparison::run));
            }
        });
        listeners.appendListeners(EventType.MERGE, new MergeListener(false) {
            @Override
            public void onMerge(MergeEvent event) {
                overwrites.afterMerge(event);
            }
        });
        listeners.prependListeners(EventType.FLUSH, event -> {
            EarlierEntities earlier = LoadWatch.entitiesOf(event.getSession());
            if (earlier != null) {
                earlier.beforeFlush();
            }
        });
        listeners.prependListeners(EventType.AUTO_FLUSH, event -> {
            EarlierEntities earlier = LoadWatch.entitiesOf(event.getSession());
            if (earlier != null) {
                earlier.beforeQuery(event.getQuerySpaces());
            }
        });
        listeners.prependListeners(EventType.PRE_UPDATE, this::beforeWrite);
        listeners.prependListeners(EventType.PRE_UPSERT, this::beforeWrite);
        listeners.prependListeners(EventType.PRE_DELETE, this::beforeWrite);
        listeners.prependListeners(EventType.PRE_COLLECTION_UPDATE, EntityChecks::beforeCollectionWrite);
        listeners.prependListeners(EventType.PRE_COLLECTION_REMOVE, EntityChecks::beforeCollectionWrite);
        listeners.prependListeners(EventType.PRE_COLLECTION_RECREATE, EntityChecks::beforeCollectionWrite);
        listeners.prependListeners(EventType.LOAD, new Loads(this)); // last, because it shows that all are there
    }

    private record Loads(EntityChecks checks) implements LoadEventListener {
        @Override
        public void onLoad(LoadEvent event, LoadType kind) {
            EarlierEntities earlier = LoadWatch.entitiesOf(event.getSession());
            if (earlier != null) {
                earlier.beforeLoad(event.getEntityClassName(), event.getEntityId());
            }
        }
    }

    /** Returns false, because it never vetoes a write silently. */
    private boolean beforeWrite(AbstractPreDatabaseOperationEvent event) {
        var session = sessionOf(event);
        EarlierEntities earlier = LoadWatch.entitiesOf(session);
        if (!(session instanceof SessionImplementor)) {
            translating(() ->
                    overwrites.beforeStatelessWrite(session, event.getPersister(), event.getId(), event.getEntity()));
        } else if (earlier != null) {
            earlier.beforeWrite(event.getEntity());
        }
        return false;
    }

    /** Asks the collection for its session, because the event fails for a stateless one. */
    private static void beforeCollectionWrite(AbstractCollectionEvent event) {
        Object owner = event.getAffectedOwnerOrNull();
        EarlierEntities earlier = event.getCollection() instanceof AbstractPersistentCollection<?> own
                ? LoadWatch.entitiesOf(own.getSession())
                : null;
        if (owner != null && earlier != null) {
            earlier.beforeWrite(owner);
        }
    }

    private void translating(Runnable check) {
        try {
            check.run();
        } catch (EntityConflictException conflict) {
            throw translate(conflict);
        }
    }
}
