package io.reactivelock.quarkus.internal;

import io.reactivelock.blocking.internal.ThreadLeases;
import io.reactivelock.blocking.internal.hibernate.CacheModes;
import io.reactivelock.blocking.internal.hibernate.EntityChecks;
import jakarta.enterprise.context.ApplicationScoped;
import jakarta.inject.Qualifier;
import jakarta.transaction.Status;
import jakarta.transaction.Synchronization;
import jakarta.transaction.TransactionSynchronizationRegistry;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.util.List;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;
import org.hibernate.CacheMode;
import org.hibernate.Session;
import org.hibernate.SharedSessionContract;
import org.hibernate.engine.spi.SessionImplementor;
import org.jspecify.annotations.Nullable;

/**
 * Keeps a transaction under a lock from reading Hibernate ORM's second-level and query caches. Each instance has its
 * own, so a valid holder could read an outdated copy and overwrite another instance's update. It also has the
 * entities refreshed that the transaction has loaded before a lock.
 *
 * <p>Quarkus keeps a transaction's sessions in JTA's registry, and looks them up before each call of an injected
 * session. This bean wraps that registry, so it covers every persistence unit, and opens no session that the
 * application does not use. A session ends with its transaction, so nothing needs to be restored.
 */
@ApplicationScoped
class TransactionSessions implements TransactionSynchronizationRegistry {
    private final TransactionSynchronizationRegistry registry;
    private final Settings settings;

    /** Qualifies the registry of Quarkus, so that this bean becomes the default one. */
    @Qualifier
    @Retention(RetentionPolicy.RUNTIME)
    public @interface Original {}

    /** The key of the list of a transaction's stateful sessions. */
    private enum Key {
        STATEFUL
    }

    /** The key of the transaction resource that marks a session as changed. */
    private record Changed(Object session) {}

    TransactionSessions(@Original TransactionSynchronizationRegistry registry, Settings settings) {
        this.registry = registry;
        this.settings = settings;
    }

    @Override
    public void putResource(Object key, Object value) {
        registry.putResource(key, value);
        if (value instanceof SessionImplementor session) {
            registry.putResource(
                    Key.STATEFUL, Stream.concat(stateful(), Stream.of(session)).toList());
        }
        prepare(value);
    }

    @Override
    public @Nullable Object getResource(Object key) {
        Object value = registry.getResource(key);
        prepare(value);
        return value;
    }

    /** Marks the entities that the current transaction has loaded before a lock, so that they are refreshed. */
    void onNewLock(Object arguments) {
        String lock = ThreadLeases.all().getLast().lease().name();
        stateful().forEach(session -> {
            prepare(session);
            EntityChecks.of(session.getFactory(), UnaryOperator.identity()).mark(session, lock, arguments, false);
        });
    }

    private Stream<SessionImplementor> stateful() {
        return registry.getResource(Key.STATEFUL) instanceof List<?> sessions
                ? sessions.stream().map(SessionImplementor.class::cast)
                : Stream.empty();
    }

    private void prepare(@Nullable Object resource) {
        if (resource instanceof SharedSessionContract session
                && settings.bypassesCache
                && !ThreadLeases.all().isEmpty()
                && registry.getTransactionStatus() == Status.STATUS_ACTIVE
                && registry.getResource(new Changed(session)) == null) {
            registry.putResource(new Changed(session), true);
            bypassCaches(session);
        }
    }

    /** Returns the task that restores the session's settings. */
    static Runnable bypassCaches(SharedSessionContract session) {
        if (session instanceof Session stateful) {
            return CacheModes.bypass(stateful);
        }
        CacheMode mode = session.getCacheMode();
        session.setCacheMode(CacheMode.PUT);
        return () -> session.setCacheMode(mode);
    }

    @Override
    public @Nullable Object getTransactionKey() {
        return registry.getTransactionKey();
    }

    @Override
    public void registerInterposedSynchronization(Synchronization synchronization) {
        registry.registerInterposedSynchronization(synchronization);
    }

    @Override
    public int getTransactionStatus() {
        return registry.getTransactionStatus();
    }

    @Override
    public void setRollbackOnly() {
        registry.setRollbackOnly();
    }

    @Override
    public boolean getRollbackOnly() {
        return registry.getRollbackOnly();
    }
}
