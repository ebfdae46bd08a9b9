package io.reactivelock.mutiny.internal;

import java.lang.reflect.Method;
import java.util.Optional;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Reflection on optional libraries, whose internal names depend on their version. */
final class Libraries {
    private Libraries() {}

    /** Returns the first of the classes that exists. */
    static Optional<Class<?>> find(String... names) {
        return Stream.of(names)
                .flatMap(name -> load(name, Libraries.class.getClassLoader()).stream())
                .findFirst();
    }

    /** Tells whether the application has a class that this module cannot see. */
    static boolean isOnlyInApplication(String name) {
        return find(name).isEmpty()
                && load(name, Thread.currentThread().getContextClassLoader()).isPresent();
    }

    private static Optional<Class<?>> load(String name, @Nullable ClassLoader loader) {
        try {
            return Optional.of(Class.forName(name, false, loader));
        } catch (ClassNotFoundException absent) {
            return Optional.empty();
        }
    }

    /** Calls a method, whose own unchecked exception passes through. */
    static Object call(Method method, @Nullable Object receiver, Object... arguments) {
        try {
            return method.invoke(receiver, arguments);
        } catch (ReflectiveOperationException e) {
            throw e.getCause() instanceof RuntimeException own
                    ? own
                    : new IllegalStateException("cannot call " + method, e);
        }
    }
}
