package io.reactivelock.fencing.internal;

import java.lang.reflect.InvocationHandler;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import java.lang.reflect.Proxy;
import java.util.Comparator;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * A stand-in for a driver's connection, statement or result in a user's work. It is a proxy, because programs cast
 * these objects to interfaces of their driver, which the guard does not know.
 */
public abstract class Handle implements InvocationHandler {
    protected final Object target;
    protected final Gate gate;

    protected Handle(Object target, Gate gate) {
        this.target = target;
        this.gate = gate;
    }

    /** Returns a cache of the public interfaces of each class that pass the test, in the order of their names. */
    protected static ClassValue<Class<?>[]> interfaces(Predicate<Class<?>> canSend) {
        return new ClassValue<>() {
            @Override
            protected Class<?>[] computeValue(Class<?> type) {
                return supertypes(type)
                        .filter(each -> each.isInterface() && Modifier.isPublic(each.getModifiers()))
                        .filter(canSend)
                        .distinct()
                        .sorted(Comparator.comparing(Class::getName))
                        .toArray(Class<?>[]::new);
            }
        };
    }

    private static Stream<Class<?>> supertypes(Class<?> type) {
        return Stream.concat(Stream.<Class<?>>ofNullable(type.getSuperclass()), Stream.of(type.getInterfaces()))
                .flatMap(parent -> Stream.concat(Stream.of(parent), supertypes(parent)));
    }

    /** Returns the proxy, or the target itself if it has none of the interfaces. */
    protected final Object proxy(ClassValue<Class<?>[]> interfaces) {
        Class<?>[] types = interfaces.get(target.getClass());
        return types.length == 0
                ? target
                : Proxy.newProxyInstance(target.getClass().getClassLoader(), types, this);
    }

    @Override
    public final @Nullable Object invoke(Object proxy, Method method, @Nullable Object[] arguments) throws Throwable {
        try {
            return switch (method.getName()) {
                case "equals" -> proxy == arguments[0];
                case "hashCode" -> System.identityHashCode(proxy);
                default -> {
                    Object value = call(method, arguments);
                    yield value == target ? proxy : value;
                }
            };
        } catch (InvocationTargetException e) {
            throw e.getTargetException();
        }
    }

    /** Answers a call of the work. The target as a result stands for this handle. */
    protected abstract @Nullable Object call(Method method, @Nullable Object[] arguments)
            throws ReflectiveOperationException;
}
