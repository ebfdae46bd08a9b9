package io.reactivelock.spring.client;

import io.r2dbc.spi.Connection;
import io.r2dbc.spi.ConnectionFactory;
import io.r2dbc.spi.ConnectionFactoryMetadata;
import org.reactivestreams.Publisher;
import reactor.core.publisher.Mono;

/** An unsupported database. It refuses connections, because no code should open one. */
final class OtherDatabase implements ConnectionFactory {
    @Override
    public Publisher<? extends Connection> create() {
        return Mono.error(new UnsupportedOperationException());
    }

    @Override
    public ConnectionFactoryMetadata getMetadata() {
        return () -> "H2";
    }
}
