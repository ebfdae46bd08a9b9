package io.reactivelock.mutiny.internal;

import java.lang.reflect.Constructor;
import java.lang.reflect.Executable;
import java.lang.reflect.Method;
import java.util.Optional;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Reflection on optional libraries, whose internal names depend on their version. */
public final class Libraries {
    private Libraries() {}

    /** Returns the first of the classes that exists. */
    static Optional<Class<?>> find(String... names) {
        return Stream.of(names)
                .flatMap(name -> load(name, Libraries.class.getClassLoader()).stream())
                .findFirst();
    }

    /** Finds an internal class of Hibernate Reactive, whose version 5 has renamed each package {@code impl}. */
    public static Optional<Class<?>> findInHibernate(String area, String name) {
        String parent = "org.hibernate.reactive." + area;
        return find(parent + ".internal." + name, parent + ".impl." + name);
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

    /** Finds a public method that has no overloads. */
    public static Optional<Method> method(Class<?> type, String name) {
        return Stream.of(type.getMethods())
                .filter(method -> method.getName().equals(name))
                .findAny();
    }

    /** Calls a method or a constructor, whose own unchecked exception passes through. */
    public static Object call(Executable member, @Nullable Object receiver, Object... arguments) {
        try {
            return member instanceof Method method
                    ? method.invoke(receiver, arguments)
                    : ((Constructor<?>) member).newInstance(arguments);
        } catch (ReflectiveOperationException e) {
            throw e.getCause() instanceof RuntimeException own
                    ? own
                    : new IllegalStateException("cannot call " + member, e);
        }
    }
}
