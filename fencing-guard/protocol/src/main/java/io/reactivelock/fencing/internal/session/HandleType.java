package io.reactivelock.fencing.internal.session;

import java.lang.reflect.Constructor;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Modifier;
import java.lang.reflect.Proxy;
import java.util.Comparator;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Creates the dynamic proxies through which a {@link Handle} intercepts a user's calls on a connection, statement or
 * result. An instance serves one driver class, and caches the proxy's interfaces and constructor. Thread-safe.
 */
public final class HandleType {
    private final Class<?>[] interfaces;

    /** The cached constructor. {@code Proxy.newProxyInstance} would look it up again for each statement and result. */
    private volatile @Nullable Constructor<?> constructor;

    /** Takes the public interfaces that pass the test, in the order of their names, as a native image lists them. */
    HandleType(Class<?> target, Predicate<Class<?>> canSend) {
        this.interfaces = supertypes(target)
                .filter(each -> each.isInterface() && Modifier.isPublic(each.getModifiers()))
                .filter(canSend)
                .distinct()
                .sorted(Comparator.comparing(Class::getName))
                .toArray(Class<?>[]::new);
    }

    private static Stream<Class<?>> supertypes(Class<?> type) {
        return Stream.concat(Stream.<Class<?>>ofNullable(type.getSuperclass()), Stream.of(type.getInterfaces()))
                .flatMap(parent -> Stream.concat(Stream.of(parent), supertypes(parent)));
    }

    /** Returns a proxy, or the target itself if it has none of the interfaces. */
    public Object proxy(Object target, InvocationHandler handler) {
        if (interfaces.length == 0) {
            return target;
        }
        try {
            Constructor<?> known = constructor;
            if (known != null) {
                return known.newInstance(handler);
            }
            Object proxy = Proxy.newProxyInstance(target.getClass().getClassLoader(), interfaces, handler);
            // The JDK hides the constructor if a module hides one of the interfaces.
            Constructor<?> found = proxy.getClass().getConstructor(InvocationHandler.class);
            constructor = found.canAccess(null) ? found : null;
            return proxy;
        } catch (ReflectiveOperationException e) {
            throw new IllegalStateException("each proxy class has a public constructor that takes its handler", e);
        }
    }
}
