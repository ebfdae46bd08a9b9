package io.reactivelock.fencing.r2dbc.tools;

import io.r2dbc.spi.Connection;
import io.r2dbc.spi.ConnectionFactory;
import io.r2dbc.spi.ConnectionFactoryMetadata;
import io.r2dbc.spi.Wrapped;
import java.lang.reflect.Proxy;
import java.util.concurrent.atomic.AtomicBoolean;
import org.reactivestreams.Publisher;
import reactor.core.publisher.Mono;

/** A proxy of a driver that runs an action just before the first COMMIT is sent. */
final class AtFirstCommit implements ConnectionFactory {
    private final ConnectionFactory driver;
    private final Runnable action;
    private final AtomicBoolean done = new AtomicBoolean();

    AtFirstCommit(ConnectionFactory driver, Runnable action) {
        this.driver = driver;
        this.action = action;
    }

    @Override
    public Publisher<? extends Connection> create() {
        return Mono.from(driver.create()).map(this::watched);
    }

    @Override
    public ConnectionFactoryMetadata getMetadata() {
        return driver.getMetadata();
    }

    private Connection watched(Connection connection) {
        Class<?>[] types = {Connection.class, Wrapped.class};
        return (Connection) Proxy.newProxyInstance(getClass().getClassLoader(), types, (self, method, args) -> {
            if (method.getName().equals("createStatement")
                    && args[0].toString().matches("(?s).*\\bCOMMIT\\b.*")
                    && done.compareAndSet(false, true)) {
                action.run();
            }
            if (method.getName().equals("unwrap")) {
                return args == null ? connection : null; // the pool asks for other types, such as a scheduler
            }
            return method.invoke(connection, args);
        });
    }
}
