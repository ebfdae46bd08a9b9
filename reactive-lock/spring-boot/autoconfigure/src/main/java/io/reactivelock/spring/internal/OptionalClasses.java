package io.reactivelock.spring.internal;

import org.springframework.util.ClassUtils;

/** Detects optional libraries. A class that depends on one must be loaded only after this check. */
public final class OptionalClasses {
    public static final boolean TRANSACTIONS =
            has("org.springframework.transaction.support.TransactionSynchronizationManager");
    public static final boolean BLOCKING = has("io.reactivelock.blocking.BlockingLockClient");

    private OptionalClasses() {}

    public static boolean has(String type) {
        return ClassUtils.isPresent(type, OptionalClasses.class.getClassLoader());
    }
}
