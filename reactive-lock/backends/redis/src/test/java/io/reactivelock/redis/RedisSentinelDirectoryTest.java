package io.reactivelock.redis;

import static io.reactivelock.Waiting.PATIENCE;

import io.lettuce.core.RedisClient;
import io.reactivelock.spi.LockBackend;
import io.reactivelock.testservers.RedisSentinel;
import java.time.Duration;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;

/** The directory behind Sentinel, with grants that wait for a replica. */
@Tag("nightly")
class RedisSentinelDirectoryTest implements RedisDirectoryContract {
    private static RedisSentinel sentinel;
    private static RedisClient client;
    private static RedisLockBackend backend;

    @BeforeAll
    static void start() {
        sentinel = RedisSentinel.start();
        client = RedisClient.create(sentinel.uri());
        backend = newBackend();
    }

    @AfterAll
    static void stop() {
        backend.close().block(PATIENCE);
        RedisFixture.shutdownAfterCuts(client);
        sentinel.close();
    }

    private static RedisLockBackend newBackend() {
        return RedisLockBackend.create(client).claimTime(Duration.ofMinutes(1)).replicas(1, PATIENCE);
    }

    @Override
    public LockBackend backend() {
        return backend;
    }

    @Override
    public LockBackend another() {
        return newBackend();
    }
}
