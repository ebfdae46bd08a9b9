package io.reactivelock.spring.internal.orm;

import io.reactivelock.blocking.internal.ThreadLeases;
import io.reactivelock.blocking.internal.hibernate.CacheModes;
import jakarta.persistence.CacheRetrieveMode;
import jakarta.persistence.EntityManager;
import java.util.ArrayList;
import java.util.List;
import org.hibernate.boot.spi.SessionFactoryOptions;
import org.hibernate.engine.spi.SessionImplementor;
import org.jspecify.annotations.Nullable;
import org.springframework.orm.jpa.EntityManagerHolder;
import org.springframework.transaction.support.TransactionSynchronizationManager;

/**
 * Keeps a lock holder from reading Hibernate's second-level and query caches. Each instance has its own, so a valid
 * holder could read an outdated copy and overwrite another instance's update.
 *
 * <p>A session that is opened under a lock always bypasses them. An older one, as with open-in-view, does so during a
 * locked method, and during a transaction that begins under a lock.
 */
public final class CacheBypass {
    static void coverNewSession(EntityManager entities) {
        if (!ThreadLeases.all().isEmpty() && cachingSession(entities) != null) {
            entities.setProperty(CacheModes.RETRIEVE_MODE, CacheRetrieveMode.BYPASS);
        }
    }

    /** Makes this thread's open sessions bypass the caches, and returns the task that restores their settings. */
    public Runnable coverOpenSessions() {
        List<Runnable> restores = bypassInOpenSessions();
        return () -> restores.forEach(Runnable::run);
    }

    static List<Runnable> bypassInOpenSessions() {
        List<Runnable> restores = new ArrayList<>();
        for (Object resource :
                TransactionSynchronizationManager.getResourceMap().values()) {
            SessionImplementor session =
                    resource instanceof EntityManagerHolder holder ? cachingSession(holder.getEntityManager()) : null;
            if (session != null) {
                restores.add(CacheModes.bypass(session));
            }
        }
        return restores;
    }

    /** Returns null for a closed session, for another JPA provider, and for a persistence unit without a cache. */
    private static @Nullable SessionImplementor cachingSession(EntityManager entities) {
        if (!entities.isOpen() || !(entities.getDelegate() instanceof SessionImplementor session)) {
            return null;
        }
        SessionFactoryOptions options = session.getFactory().getSessionFactoryOptions();
        return options.isSecondLevelCacheEnabled() || options.isQueryCacheEnabled() ? session : null;
    }
}
