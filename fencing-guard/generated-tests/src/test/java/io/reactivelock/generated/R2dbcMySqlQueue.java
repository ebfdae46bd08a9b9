package io.reactivelock.generated;

import io.r2dbc.spi.Connection;
import java.lang.reflect.Field;
import java.util.Objects;
import java.util.concurrent.ConcurrentLinkedQueue;

/**
 * The request queue of r2dbc-mysql 1.4.3 allows one producer, so it can lose one of two statements that start at the
 * same instant. Programs start such statements, and would hang with or without the guard.
 */
final class R2dbcMySqlQueue {
    private R2dbcMySqlQueue() {}

    /** Gives an idle connection of r2dbc-mysql a thread-safe queue. Other drivers stay as they are. */
    static void repair(Connection connection) {
        if (!connection.getClass().getName().startsWith("io.asyncer.")) {
            return;
        }
        try {
            Object requests = read(read(connection, "client"), "requestQueue");
            field(requests, "queue").set(requests, new ConcurrentLinkedQueue<>());
        } catch (ReflectiveOperationException e) {
            throw new IllegalStateException("r2dbc-mysql has changed its queue, and may need no repair", e);
        }
    }

    private static Object read(Object owner, String name) throws ReflectiveOperationException {
        return Objects.requireNonNull(field(owner, name).get(owner));
    }

    private static Field field(Object owner, String name) throws NoSuchFieldException {
        Field field = owner.getClass().getDeclaredField(name);
        field.setAccessible(true);
        return field;
    }
}
