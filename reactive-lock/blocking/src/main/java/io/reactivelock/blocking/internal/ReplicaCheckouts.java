package io.reactivelock.blocking.internal;

import java.sql.Connection;
import java.util.IdentityHashMap;
import java.util.Map;
import java.util.Objects;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Remembers the connections to replicas that a thread has borrowed without a lock. An open transaction cannot leave its
 * replica, so its reads under a later lock could miss the previous holder's writes. (E24)
 */
public final class ReplicaCheckouts {
    /** The pool of each connection. */
    private static final ThreadLocal<@Nullable Map<Connection, Object>> OPEN = new ThreadLocal<>();

    private ReplicaCheckouts() {}

    /** Notes a connection, given the {@code fence()} key of its pool. */
    public static void note(Connection connection, Object pool) {
        Map<Connection, Object> open = stillOpen();
        open.put(connection, pool);
        OPEN.set(open);
    }

    static void requireNone(String lock, Predicate<Object> isGuardedBy) {
        if (OPEN.get() != null && stillOpen().values().stream().anyMatch(isGuardedBy)) {
            throw new IllegalStateException(
                    "lock '" + lock + "' is taken inside a transaction that reads from a replica,"
                            + " which may lack the previous holder's writes; take the lock first, or run that transaction on"
                            + " the primary");
        }
    }

    private static Map<Connection, Object> stillOpen() {
        Map<Connection, Object> open = Objects.requireNonNullElseGet(OPEN.get(), IdentityHashMap::new);
        open.keySet().removeIf(connection -> !WrappedBorrow.mayBeOpen(connection));
        return open;
    }
}
