package io.reactivelock.fencing.internal.session;

import java.lang.reflect.InvocationHandler;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * The base class for the proxies of a driver's connections, statements and results that a user's code receives.
 * Subclasses run on the caller's thread, and must themselves pass requests through a {@link RequestBarrier}; this class
 * does not. The JDBC guard has its own proxies. Dynamic proxies are needed because programs cast these objects to
 * driver interfaces that the guard does not know.
 */
public abstract class Handle implements InvocationHandler {
    protected final Object target;
    protected final RequestBarrier barrier;

    protected Handle(Object target, RequestBarrier barrier) {
        this.target = target;
        this.barrier = barrier;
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
                    if (method.getName().equals("unwrap")) {
                        barrier.noteBypass();
                    }
                    Object value = call(method, arguments);
                    // A fluent method returns the driver's own object, with which the work would bypass the barrier.
                    yield value == target ? proxy : value;
                }
            };
        } catch (InvocationTargetException e) {
            throw e.getTargetException();
        }
    }

    /**
     * Handles each method except {@code equals} and {@code hashCode}. If it returns the target, the caller receives the
     * proxy instead.
     */
    protected abstract @Nullable Object call(Method method, @Nullable Object[] arguments)
            throws ReflectiveOperationException;
}
