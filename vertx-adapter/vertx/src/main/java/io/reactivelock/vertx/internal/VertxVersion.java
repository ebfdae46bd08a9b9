package io.reactivelock.vertx.internal;

import io.vertx.core.Completable;

/** The check for Vert.x 5. On Vert.x 4, a call would otherwise fail with the name of a missing class. */
public final class VertxVersion {
    private static final boolean IS_SUPPORTED = isSupported();

    private VertxVersion() {}

    private static boolean isSupported() {
        try {
            return Completable.class.isInterface();
        } catch (NoClassDefFoundError beforeVersion5) {
            return false;
        }
    }

    public static void require() {
        if (!IS_SUPPORTED) {
            throw new IllegalStateException("this adapter needs Vert.x 5, but the class path has an earlier version;"
                    + " use LockClient itself, or on Quarkus 3 reactive-lock-mutiny and fencing-guard-mutiny");
        }
    }
}
