package io.reactivelock.generated.connections;

import io.r2dbc.spi.Connection;
import io.r2dbc.spi.ConnectionFactory;
import io.r2dbc.spi.ConnectionFactoryMetadata;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import reactor.core.publisher.Mono;

/** A factory that remembers its connections, so that a failed test leaves no session with locks behind. */
final class OpenConnections implements ConnectionFactory {
    private final ConnectionFactory driver;
    private final Queue<Connection> opened = new ConcurrentLinkedQueue<>();

    OpenConnections(ConnectionFactory driver) {
        this.driver = driver;
    }

    @Override
    public Mono<Connection> create() {
        return Mono.<Connection>from(driver.create()).doOnNext(opened::add);
    }

    @Override
    public ConnectionFactoryMetadata getMetadata() {
        return driver.getMetadata();
    }

    /** Neither waits nor fails, because a connection may be stuck or closed already. */
    void closeAll() {
        for (Connection connection = opened.poll(); connection != null; connection = opened.poll()) {
            Mono.from(connection.close()).onErrorComplete().subscribe();
        }
    }
}
