package io.reactivelock.blocking.internal.hibernate;

import jakarta.persistence.CacheRetrieveMode;
import org.hibernate.CacheMode;
import org.hibernate.Session;

/** Keeps a session from reading Hibernate's second-level and query caches. */
public final class CacheModes {
    /** Hibernate's {@code find} ignores the session's cache mode, but not this property. */
    public static final String RETRIEVE_MODE = "jakarta.persistence.cache.retrieveMode";

    private CacheModes() {}

    /** Makes a session bypass the caches, and returns the task that restores its settings. */
    public static Runnable bypass(Session session) {
        CacheMode mode = session.getCacheMode();
        CacheRetrieveMode property = session.getProperties().get(RETRIEVE_MODE) instanceof CacheRetrieveMode own
                ? own
                : mode.getJpaRetrieveMode();
        session.setProperty(RETRIEVE_MODE, CacheRetrieveMode.BYPASS);
        session.setCacheStoreMode(mode.getJpaStoreMode()); // the property has reset it
        return () -> {
            if (session.isOpen()) {
                session.setProperty(RETRIEVE_MODE, property);
                session.setCacheMode(mode);
            }
        };
    }
}
