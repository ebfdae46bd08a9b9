package io.reactivelock.blocking.internal.hibernate;

import io.reactivelock.shared.internal.framework.StaleEntityException;
import jakarta.persistence.OptimisticLockException;
import java.io.Serial;
import org.hibernate.persister.entity.EntityPersister;

/** Rejects a change to an entity from before a lock. It has its own class, by which JAX-RS selects a mapper. */
public final class EntityConflictException extends OptimisticLockException {
    static final String NEW_VERSION = "its version has changed";
    static final String DELETED = "its row has been deleted";

    @Serial
    private static final long serialVersionUID = 1L;

    EntityConflictException(EntityPersister type, String lock, String reason) {
        this(new StaleEntityException(type.getEntityName(), "lock '" + lock + "'", reason));
    }

    private EntityConflictException(RuntimeException cause) {
        super(cause.getMessage(), cause);
    }

    /** Wraps a conflict for a commit, whose failure Hibernate 6 replaces with its cause. Spring translates only ours. */
    static EntityConflictException forCommit(OptimisticLockException conflict) {
        return new EntityConflictException(conflict);
    }

    static String otherValue(String property) {
        return "its '" + property + "' has another value in the database";
    }
}
