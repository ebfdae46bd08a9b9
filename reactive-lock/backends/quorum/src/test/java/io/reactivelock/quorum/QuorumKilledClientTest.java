package io.reactivelock.quorum;

import static io.reactivelock.Waiting.PATIENCE;

import io.lettuce.core.RedisURI;
import io.reactivelock.redis.RedisLockBackend;
import io.reactivelock.spi.LockBackend;
import io.reactivelock.testservers.KilledClientContract;
import io.reactivelock.testservers.RedisServer;
import io.reactivelock.testservers.TcpProxy;
import java.time.Duration;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;

/** Uses three databases of one Redis, so that all of the client's connections pass through one proxy. */
@Tag("nightly")
class QuorumKilledClientTest implements KilledClientContract {
    private final RedisURI server = RedisURI.create(RedisServer.shared().uri());
    private final TcpProxy proxy = TcpProxy.to(server.getHost(), server.getPort());
    private final LockBackend backend = onDatabasesOf(proxy.host(), proxy.port());
    private final LockBackend direct = onDatabasesOf(server.getHost(), server.getPort());

    private static LockBackend onDatabasesOf(String host, int port) {
        return QuorumLockBackend.of(IntStream.range(0, 3)
                        .mapToObj(database -> connected("redis://" + host + ":" + port + "/" + database))
                        .toArray(LockBackend[]::new))
                .replyTimeout(Duration.ofMinutes(1));
    }

    /** A member that is still connecting lags behind the majority, and the kill would cut its pending calls. */
    private static LockBackend connected(String uri) {
        LockBackend member = RedisLockBackend.create(uri);
        member.connect().block(PATIENCE);
        return member;
    }

    @AfterEach
    void close() {
        backend.close().then(direct.close()).block(PATIENCE);
        proxy.close();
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
        return direct;
    }
}
