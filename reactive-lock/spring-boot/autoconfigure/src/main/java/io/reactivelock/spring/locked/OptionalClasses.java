package io.reactivelock.spring.locked;

import org.springframework.util.ClassUtils;

/** The libraries that an application may lack. A class that needs one is loaded only after this check. */
final class OptionalClasses {
    static final boolean TRANSACTIONS =
            has("org.springframework.transaction.support.TransactionSynchronizationManager");
    static final boolean BLOCKING = has("io.reactivelock.blocking.BlockingLockClient");

    private OptionalClasses() {}

    static boolean has(String type) {
        return ClassUtils.isPresent(type, OptionalClasses.class.getClassLoader());
    }
}
