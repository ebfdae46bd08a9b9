package io.reactivelock.fencing.r2dbc;

import io.r2dbc.spi.Connection;
import io.r2dbc.spi.ConnectionFactory;
import io.r2dbc.spi.ConnectionFactoryMetadata;
import org.reactivestreams.Publisher;
import reactor.core.publisher.Mono;

/** Runs one statement on each new connection. */
public record InitializingFactory(ConnectionFactory factory, String sql) implements ConnectionFactory {
    /** Sets a variable of PostgreSQL. */
    public InitializingFactory(ConnectionFactory factory, String setting, String value) {
        this(factory, "SELECT set_config('" + setting + "', '" + value + "', false)");
    }

    @Override
    public Publisher<? extends Connection> create() {
        return Mono.from(factory.create()).delayUntil(connection -> Database.run(connection, sql));
    }

    @Override
    public ConnectionFactoryMetadata getMetadata() {
        return factory.getMetadata();
    }
}
