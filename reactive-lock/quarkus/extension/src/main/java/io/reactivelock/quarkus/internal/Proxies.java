package io.reactivelock.quarkus.internal;

import java.lang.reflect.InvocationHandler;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import org.jspecify.annotations.Nullable;

/** Helpers for dynamic proxies. */
final class Proxies {
    private Proxies() {}

    /** Creates a proxy that equals only itself. */
    static Object create(InvocationHandler handler, Class<?>... types) {
        return Proxy.newProxyInstance(
                types[0].getClassLoader(), types, (self, method, arguments) -> switch (method.getName()) {
                    case "equals" -> self == arguments[0];
                    case "hashCode" -> System.identityHashCode(self);
                    default -> handler.invoke(self, method, arguments);
                });
    }

    /** Calls a method, and throws its own exception. */
    static @Nullable Object forward(Object target, Method method, @Nullable Object[] arguments) throws Throwable {
        try {
            return method.invoke(target, arguments);
        } catch (InvocationTargetException e) {
            throw e.getTargetException();
        }
    }
}
