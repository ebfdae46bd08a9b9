package io.reactivelock.generated.connections;

import io.reactivelock.fencing.FencingGuardOptions;
import io.reactivelock.generated.Patience;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Proxy;
import java.time.Duration;

/** The layer between a holder and its pool. */
enum Wrapping {
    GUARD,
    /** The guard, with an idle limit that a pause of a program exceeds. */
    IMPATIENT_GUARD,
    /** The control of the second law: a stale holder writes, and nothing else differs. */
    NONE,
    /** The control of the first law: the layer drops each change of the isolation level. */
    OPAQUE;

    static final Duration IDLE_LIMIT = Duration.ofSeconds(1);

    boolean isGuard() {
        return this == GUARD || this == IMPATIENT_GUARD;
    }

    FencingGuardOptions options() {
        return this == IMPATIENT_GUARD ? Patience.OPTIONS.idleInTransactionTimeout(IDLE_LIMIT) : Patience.OPTIONS;
    }

    /** Returns the connection of a control, whose dropped calls return the given reply. */
    <C> C control(Class<C> type, C connection, Object reply) {
        if (this != OPAQUE) {
            return connection;
        }
        return type.cast(Proxy.newProxyInstance(
                type.getClassLoader(), new Class<?>[] {type}, (self, method, values) -> {
                    try {
                        return method.getName().startsWith("setTransactionIsolation")
                                ? reply
                                : method.invoke(connection, values);
                    } catch (InvocationTargetException e) {
                        throw e.getCause();
                    }
                }));
    }
}
