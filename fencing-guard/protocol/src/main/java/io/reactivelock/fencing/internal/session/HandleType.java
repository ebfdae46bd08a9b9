package io.reactivelock.fencing.internal.session;

import io.reactivelock.shared.internal.reflection.ForeignType;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Modifier;
import java.lang.reflect.Proxy;
import java.util.Comparator;
import java.util.function.Predicate;

/**
 * Creates the dynamic proxies through which a {@link Handle} intercepts a user's calls on a connection, statement or
 * result. An instance serves one driver class, and caches the proxy's interfaces. Thread-safe.
 */
public final class HandleType {
    private final Class<?>[] interfaces;

    /** Takes the public interfaces that pass the test, in the order of their names, as a native image lists them. */
    HandleType(Class<?> target, Predicate<Class<?>> canSend) {
        this.interfaces = ForeignType.hierarchy(target)
                .filter(each -> each.isInterface() && Modifier.isPublic(each.getModifiers()))
                .filter(canSend)
                .distinct()
                .sorted(Comparator.comparing(Class::getName))
                .toArray(Class<?>[]::new);
    }

    /** Returns a proxy, or the target itself if it has none of the interfaces. */
    public Object proxy(Object target, InvocationHandler handler) {
        return interfaces.length == 0
                ? target
                : Proxy.newProxyInstance(target.getClass().getClassLoader(), interfaces, handler);
    }
}
