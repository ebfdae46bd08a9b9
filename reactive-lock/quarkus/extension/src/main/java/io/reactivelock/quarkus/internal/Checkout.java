package io.reactivelock.quarkus.internal;

import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import java.sql.Connection;
import java.sql.SQLException;
import org.jspecify.annotations.Nullable;

/**
 * The driver's connection for the time of one checkout. The guard expects a pool's handle, whose {@code close()} keeps
 * the session open and rejects later calls.
 */
final class Checkout implements InvocationHandler {
    private final Connection physical;
    private volatile boolean isClosed;

    private Checkout(Connection physical) {
        this.physical = physical;
    }

    /** The guard looks for the driver's classes in the class loader of the handle. */
    static Connection of(Connection physical) {
        Class<?>[] type = {Connection.class};
        return (Connection) Proxy.newProxyInstance(physical.getClass().getClassLoader(), type, new Checkout(physical));
    }

    @Override
    public @Nullable Object invoke(Object self, Method method, @Nullable Object[] arguments) throws Throwable {
        return switch (method.getName()) {
            case "equals" -> self == arguments[0];
            case "hashCode" -> System.identityHashCode(self);
            case "toString" -> physical.toString();
            case "isClosed" -> isClosed || physical.isClosed();
            case "close" -> {
                isClosed = true;
                yield null;
            }
            default -> {
                if (isClosed) {
                    throw new SQLException("The connection is closed", "08003");
                }
                yield Proxies.forward(physical, method, arguments);
            }
        };
    }
}
