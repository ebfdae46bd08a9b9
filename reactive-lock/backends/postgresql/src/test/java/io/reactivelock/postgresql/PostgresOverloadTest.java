package io.reactivelock.postgresql;

import static io.reactivelock.Waiting.PATIENCE;

import io.r2dbc.pool.ConnectionPool;
import io.reactivelock.spi.LockBackend;
import io.reactivelock.testservers.OverloadContract;
import io.reactivelock.testservers.PostgresExtension;
import io.reactivelock.testservers.TcpProxy;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;

/** A pause under load, with the default timeouts and a pool of four connections. */
@Tag("nightly")
@Execution(ExecutionMode.CONCURRENT)
class PostgresOverloadTest implements OverloadContract {
    @RegisterExtension
    static final PostgresExtension POSTGRES = new PostgresExtension();

    private final PostgresFixture fixture = new PostgresFixture(POSTGRES.server());
    private final TcpProxy proxy = TcpProxy.to(fixture.server.host(), fixture.server.port());
    private final ConnectionPool pool = PostgresFixture.pool(fixture.factory(proxy.host(), proxy.port(), Map.of()), 4);

    @AfterEach
    void close() {
        pool.close().onErrorComplete().block(PATIENCE); // some connections were cut
        proxy.close();
        fixture.close();
    }

    @Override
    public TcpProxy proxy() {
        return proxy;
    }

    @Override
    public LockBackend backend() {
        return PostgresLockBackend.create(pool);
    }
}
