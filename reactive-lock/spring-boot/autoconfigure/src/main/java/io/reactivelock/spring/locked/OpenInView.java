package io.reactivelock.spring.locked;

import jakarta.persistence.EntityManager;
import org.hibernate.engine.spi.SessionImplementor;
import org.springframework.orm.jpa.EntityManagerHolder;
import org.springframework.transaction.support.TransactionSynchronizationManager;

/**
 * The entity managers that Spring keeps open for a whole request. They would serve entities that were read before the
 * lock, under a valid token, so no guard would notice. The thread reads nothing while it waits, so they are cleared
 * before the wait.
 */
final class OpenInView {
    private static final boolean HAS_HIBERNATE =
            ThreadPreparingLockClient.isPresent("org.hibernate.engine.spi.SessionImplementor");

    private OpenInView() {}

    /**
     * @throws IllegalStateException if an entity has changes that are not stored
     */
    static void forgetEarlierReads(String lock) {
        for (Object resource :
                TransactionSynchronizationManager.getResourceMap().values()) {
            if (resource instanceof EntityManagerHolder holder) {
                EntityManager entities = holder.getEntityManager();
                if (HAS_HIBERNATE) {
                    Hibernate.prepare(entities, lock);
                }
                entities.clear();
            }
        }
    }

    /** A class of its own, so that the JVM loads it only with Hibernate. */
    private static final class Hibernate {
        /** Also returns the session's connection, because waiters would otherwise leave none for the holder. */
        static void prepare(EntityManager entities, String lock) {
            if (!(entities.getDelegate() instanceof SessionImplementor session)) {
                return;
            }
            if (session.isDirty()) {
                throw new IllegalStateException("an entity was changed before lock '" + lock + "' and is not stored;"
                        + " load and change it inside the lock, or store it before");
            }
            session.getJdbcCoordinator().getLogicalConnection().manualDisconnect();
        }
    }
}
