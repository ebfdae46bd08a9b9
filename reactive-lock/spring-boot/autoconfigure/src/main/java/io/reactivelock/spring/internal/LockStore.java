package io.reactivelock.spring.internal;

import org.springframework.core.env.Environment;

/** The values of {@code reactive-lock.store}. */
public enum LockStore {
    /** Keeps the locks in this process, where they exclude no other. For tests and development. */
    MEMORY,
    /** Keeps each lock in a Lease of the cluster. Needs 'reactive-lock-kubernetes'. */
    KUBERNETES,
    /** Keeps the locks in the application's Redis, even if its database could. Needs 'reactive-lock-redis'. */
    REDIS;

    public boolean isSelectedIn(Environment environment) {
        return StrippingBindHandler.binder(environment)
                        .bind("reactive-lock.store", LockStore.class)
                        .orElse(null)
                == this;
    }
}
