package io.reactivelock.sql.internal.drivers;

import java.lang.reflect.Field;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicReference;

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

    /** Follows a path of private fields, which may be inherited. An atomic reference stands for its value. */
    static Optional<Object> at(Object owner, String path) {
        Optional<Object> value = Optional.of(owner);
        for (String name : path.split("\\.", -1)) {
            value = value.flatMap(outer -> read(outer, outer.getClass(), name))
                    .map(inner -> inner instanceof AtomicReference<?> reference ? reference.get() : inner);
        }
        return value;
    }

    private static Optional<Object> read(Object owner, Class<?> type, String name) {
        try {
            Field field = type.getDeclaredField(name);
            field.setAccessible(true);
            return Optional.ofNullable(field.get(owner));
        } catch (NoSuchFieldException absent) {
            return type.getSuperclass() == null ? Optional.empty() : read(owner, type.getSuperclass(), name);
        } catch (IllegalAccessException | RuntimeException otherVersion) {
            return Optional.empty();
        }
    }

    static Field field(Object owner, String name) throws NoSuchFieldException {
        Field field = owner.getClass().getDeclaredField(name);
        field.setAccessible(true);
        return field;
    }
}
