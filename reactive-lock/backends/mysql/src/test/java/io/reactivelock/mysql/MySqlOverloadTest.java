package io.reactivelock.mysql;

import io.reactivelock.spi.LockBackend;
import io.reactivelock.testservers.MySqlExtension;
import io.reactivelock.testservers.OverloadContract;
import io.reactivelock.testservers.TcpProxy;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;

/** A pause under load, with the default timeouts and a pool of four connections. */
@Tag("nightly")
@Execution(ExecutionMode.CONCURRENT)
class MySqlOverloadTest implements OverloadContract {
    @RegisterExtension
    static final MySqlExtension MYSQL = new MySqlExtension();

    private final MySqlFixture fixture = new MySqlFixture(MYSQL.server());
    private final TcpProxy proxy = TcpProxy.to(fixture.server.host(), fixture.server.port());

    @AfterEach
    void close() {
        fixture.close();
        proxy.close();
    }

    @Override
    public TcpProxy proxy() {
        return proxy;
    }

    @Override
    public LockBackend backend() {
        return MySqlLockBackend.create(fixture.pool(fixture.factory(fixture.database.through(proxy)), 4));
    }
}
