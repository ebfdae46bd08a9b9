package io.reactivelock.sql.internal;

import java.lang.reflect.Field;
import java.util.Optional;

/** Reflection on the hidden parts of a driver. The result is empty for a version with other members. */
final class DriverMembers {
    private DriverMembers() {}

    /** Calls a public method of the value in a private field. */
    static Optional<Object> ofField(Object owner, String name, String method) {
        try {
            Field field = field(owner, name);
            return call(field.getType(), field.get(owner), method);
        } catch (ReflectiveOperationException | RuntimeException otherVersion) {
            return Optional.empty();
        }
    }

    static Optional<Object> call(Class<?> type, Object receiver, String method) {
        try {
            return Optional.ofNullable(type.getMethod(method).invoke(receiver));
        } catch (ReflectiveOperationException | RuntimeException otherVersion) {
            return Optional.empty();
        }
    }

    static Field field(Object owner, String name) throws NoSuchFieldException {
        Field field = owner.getClass().getDeclaredField(name);
        field.setAccessible(true);
        return field;
    }
}
