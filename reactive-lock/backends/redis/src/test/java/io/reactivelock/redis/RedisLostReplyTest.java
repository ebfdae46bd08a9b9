package io.reactivelock.redis;

import static io.reactivelock.Waiting.PATIENCE;

import io.lettuce.core.RedisURI;
import io.reactivelock.spi.LockBackend;
import io.reactivelock.testservers.LostReplyContract;
import io.reactivelock.testservers.OverloadContract;
import io.reactivelock.testservers.RedisServer;
import io.reactivelock.testservers.Refusal;
import io.reactivelock.testservers.RestartContract;
import io.reactivelock.testservers.TcpProxy;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;

@Tag("full")
class RedisLostReplyTest implements LostReplyContract, RestartContract, OverloadContract {
    private RedisServer server;
    private RedisFixture fixture;
    private TcpProxy proxy;
    private LockBackend backend;

    @BeforeEach
    void open() {
        server = RedisServer.start();
        fixture = new RedisFixture(server);
        proxy = TcpProxy.to(server.host(), server.port());
        backend = RedisLockBackend.create(RedisURI.create(proxy.host(), proxy.port()))
                .keyPrefix(fixture.prefix);
    }

    @AfterEach
    void close() {
        backend.close().block(PATIENCE);
        proxy.close();
        fixture.close();
        server.close();
    }

    @Override
    public TcpProxy proxy() {
        return proxy;
    }

    @Override
    public LockBackend backend() {
        return backend;
    }

    @Override
    public LockBackend direct() {
        return fixture.backend;
    }

    @Override
    public List<Refusal> refusals() {
        return List.of(
                new Refusal(
                        "READONLY",
                        () -> fixture.redis().replicaof(server.host(), server.port()),
                        fixture.redis()::replicaofNoOne),
                setting("min-replicas-to-write"),
                setting("maxmemory"));
    }

    private Refusal setting(String name) {
        return new Refusal(
                name,
                () -> fixture.redis().configSet(name, "1"),
                () -> fixture.redis().configSet(name, "0"));
    }

    @Override
    public LockBackend newBackend() {
        return RedisLockBackend.create(server.uri());
    }

    @Override
    public void restartServer() {
        server.kill();
        server.restart();
    }
}
