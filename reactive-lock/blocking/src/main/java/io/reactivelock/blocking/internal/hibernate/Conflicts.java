package io.reactivelock.blocking.internal.hibernate;

import io.reactivelock.shared.internal.StaleEntityException;
import jakarta.persistence.OptimisticLockException;
import org.hibernate.persister.entity.EntityPersister;

/** Creates the exceptions for an entity from before a lock. */
final class Conflicts {
    static final String NEW_VERSION = "its version has changed";
    static final String DELETED = "its row has been deleted";

    private Conflicts() {}

    static String otherValue(String property) {
        return "its '" + property + "' has another value in the database";
    }

    static OptimisticLockException of(EntityPersister type, String lock, String reason) {
        StaleEntityException cause = new StaleEntityException(type.getEntityName(), "lock '" + lock + "'", reason);
        return new OptimisticLockException(cause.getMessage(), cause);
    }
}
