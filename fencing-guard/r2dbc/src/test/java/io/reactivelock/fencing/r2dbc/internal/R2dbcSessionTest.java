package io.reactivelock.fencing.r2dbc.internal;

import static io.reactivelock.Waiting.PATIENCE;
import static org.assertj.core.api.Assertions.assertThat;

import io.r2dbc.pool.ConnectionPool;
import io.r2dbc.pool.ConnectionPoolConfiguration;
import io.r2dbc.spi.Connection;
import io.reactivelock.fencing.FencingGuardOptions;
import io.reactivelock.fencing.r2dbc.Database;
import io.reactivelock.sql.internal.drivers.R2dbcDrivers;
import java.lang.reflect.Proxy;
import org.junit.jupiter.api.Test;
import reactor.core.publisher.Mono;

class R2dbcSessionTest {
    @Test
    void knowsTheProcessOfAPooledSessionOfPostgres() {
        ConnectionPool pool = new ConnectionPool(
                ConnectionPoolConfiguration.builder(Database.shared().factory())
                        .initialSize(0)
                        .build());
        try {
            Mono<Boolean> isGreetedProcess = R2dbcPool.runner(pool, FencingGuardOptions.defaults())
                    .query(
                            "the process",
                            link -> link.send("SELECT pg_backend_pid()::text")
                                    .map(reply -> Long.parseLong(reply.text())
                                            == link.session().handshakeSessionId()));

            assertThat(isGreetedProcess.block(PATIENCE)).isTrue();
        } finally {
            pool.disposeLater().block(PATIENCE);
        }
    }

    @Test
    void knowsNoProcessBehindAWrapperThatHidesTheDriver() {
        Connection hidden = (Connection) Proxy.newProxyInstance(
                Connection.class.getClassLoader(), new Class<?>[] {Connection.class}, (self, method, values) -> null);

        assertThat(R2dbcDrivers.handshakeSessionId(hidden)).isEqualTo(-1);
    }
}
