package io.reactivelock.postgresql;

import io.r2dbc.spi.Connection;
import io.r2dbc.spi.ConnectionFactory;
import io.r2dbc.spi.ConnectionFactoryMetadata;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import java.util.function.Consumer;
import org.reactivestreams.Publisher;
import reactor.core.publisher.Mono;

/** Hides the driver's connection type behind a proxy that implements only the R2DBC interface. */
record Opaque(ConnectionFactory factory, Consumer<Method> onCall) implements ConnectionFactory {
    Opaque(ConnectionFactory factory) {
        this(factory, method -> {});
    }

    @Override
    public Publisher<? extends Connection> create() {
        return Mono.from(factory.create()).map(this::hidden);
    }

    private Connection hidden(Connection connection) {
        return (Connection) Proxy.newProxyInstance(
                Opaque.class.getClassLoader(), new Class<?>[] {Connection.class}, (proxy, method, arguments) -> {
                    onCall.accept(method);
                    try {
                        return method.invoke(connection, arguments);
                    } catch (InvocationTargetException e) {
                        throw e.getTargetException();
                    }
                });
    }

    @Override
    public ConnectionFactoryMetadata getMetadata() {
        return factory.getMetadata();
    }
}
