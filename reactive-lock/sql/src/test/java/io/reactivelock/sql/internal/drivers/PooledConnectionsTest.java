package io.reactivelock.sql.internal.drivers;

import static io.reactivelock.Waiting.PATIENCE;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.r2dbc.spi.Connection;
import io.r2dbc.spi.ConnectionFactory;
import io.r2dbc.spi.ConnectionFactoryMetadata;
import io.r2dbc.spi.Wrapped;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicReference;
import org.junit.jupiter.api.Test;
import reactor.core.publisher.Mono;

class PooledConnectionsTest {
    /** Reports its login in the place of a connection. */
    private record Driver(String login) implements ConnectionFactory {
        @Override
        public Mono<Connection> create() {
            return Mono.error(new IllegalStateException(login));
        }

        @Override
        public ConnectionFactoryMetadata getMetadata() {
            return () -> "driver";
        }
    }

    private record Scope(AtomicReference<Driver> present) implements ConnectionFactory, Wrapped<Driver> {
        @Override
        public Driver unwrap() {
            return Objects.requireNonNull(present.get());
        }

        @Override
        public Mono<Connection> create() {
            return Mono.error(new IllegalStateException("the pool is exhausted"));
        }

        @Override
        public ConnectionFactoryMetadata getMetadata() {
            return unwrap().getMetadata();
        }
    }

    @Test
    void logsInBesideThePoolThatAProxyHasNow() {
        Scope scope = new Scope(new AtomicReference<>(new Driver("old")));
        Mono<Connection> login = Mono.from(PooledConnections.unpooled(scope).create());

        assertThatThrownBy(() -> login.block(PATIENCE)).hasMessage("old");
        scope.present().set(new Driver("new"));
        assertThatThrownBy(() -> login.block(PATIENCE)).hasMessage("new");
    }
}
