package io.reactivelock.sql.internal;

import static io.reactivelock.Waiting.PATIENCE;

import io.r2dbc.spi.Connection;
import io.r2dbc.spi.ConnectionFactory;
import io.r2dbc.spi.ConnectionFactoryMetadata;
import io.reactivelock.ChangesJvm;
import java.time.Duration;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import reactor.core.publisher.Mono;
import reactor.test.StepVerifier;

@ChangesJvm("replaces Reactor's schedulers")
class SqlServerConnectionsTest {
    @Test
    @DisplayName("The wait for a connection is bounded")
    void boundsTheWaitForAConnection() {
        ConnectionFactory exhausted = new ConnectionFactory() {
            @Override
            public Mono<Connection> create() {
                return Mono.never();
            }

            @Override
            public ConnectionFactoryMetadata getMetadata() {
                return () -> "exhausted";
            }
        };

        StepVerifier.withVirtualTime(() -> new SqlServerConnections(
                                exhausted, Duration.ofSeconds(2), Duration.ofSeconds(5), Duration.ofSeconds(30))
                        .execute("SELECT 1"))
                .expectSubscription()
                .expectNoEvent(Duration.ofSeconds(30))
                .expectErrorMessage("no connection within 30s")
                .verify(PATIENCE);
    }
}
