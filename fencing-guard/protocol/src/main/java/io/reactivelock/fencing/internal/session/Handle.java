package io.reactivelock.fencing.internal.session;

import java.lang.reflect.InvocationHandler;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * A stand-in for a driver's connection, statement or result in a user's work. It is a proxy, because programs cast
 * these objects to interfaces of their driver, which the guard does not know.
 */
public abstract class Handle implements InvocationHandler {
    protected final Object target;
    protected final RequestBarrier gate;

    protected Handle(Object target, RequestBarrier gate) {
        this.target = target;
        this.gate = gate;
    }

    /** Returns a cache of the proxy type of each class, which has the public interfaces that pass the test. */
    protected static ClassValue<HandleType> interfaces(Predicate<Class<?>> canSend) {
        return new ClassValue<>() {
            @Override
            protected HandleType computeValue(Class<?> type) {
                return new HandleType(type, canSend);
            }
        };
    }

    /** Returns the proxy, or the target itself if it has none of the interfaces. */
    protected final Object proxy(ClassValue<HandleType> types) {
        return types.get(target.getClass()).proxy(target, this);
    }

    @Override
    public final @Nullable Object invoke(Object proxy, Method method, @Nullable Object[] arguments) throws Throwable {
        try {
            return switch (method.getName()) {
                case "equals" -> proxy == arguments[0];
                case "hashCode" -> System.identityHashCode(proxy);
                default -> {
                    Object value = call(method, arguments);
                    // A fluent method returns the driver's own object, with which the work would bypass the gate.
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
