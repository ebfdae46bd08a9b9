package io.reactivelock.spring.internal;

import org.springframework.core.env.Environment;

/** The values of {@code reactive-lock.store}. */
public enum LockStore {
    /** Keeps the locks in memory, so they do not exclude other processes. For tests and development. */
    MEMORY,
    /** Keeps each lock in a Kubernetes Lease. Needs 'reactive-lock-kubernetes'. */
    KUBERNETES,
    /** Keeps the locks in Redis, even if an SQL backend is on the class path. Needs 'reactive-lock-redis'. */
    REDIS;

    public boolean isSelectedIn(Environment environment) {
        return StrippingBindHandler.binder(environment)
                        .bind("reactive-lock.store", LockStore.class)
                        .orElse(null)
                == this;
    }
}
