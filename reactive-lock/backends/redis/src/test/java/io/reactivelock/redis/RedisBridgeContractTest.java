package io.reactivelock.redis;

import static io.reactivelock.Waiting.PATIENCE;

import io.reactivelock.spi.LockBackend;
import io.reactivelock.testkit.LockCancellationContract;
import io.reactivelock.testkit.LockQueueContract;
import io.reactivelock.testkit.WaitQueueContract;
import io.reactivelock.testservers.RedisExtension;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;

/** The contracts on a backend that takes each lock in both key formats. */
@Tag("nightly")
class RedisBridgeContractTest {
    @RegisterExtension
    static final RedisExtension REDIS = new RedisExtension();

    private RedisFixture fixture;
    private RedisLockBackend bridge;

    @BeforeEach
    void open() {
        fixture = new RedisFixture(REDIS.server());
        bridge = bridged(fixture.otherBackend());
    }

    @AfterEach
    void close() {
        bridge.close().block(PATIENCE);
        fixture.close();
    }

    private RedisLockBackend bridged(RedisLockBackend backend) {
        return backend.legacyKeyPrefix(fixture.prefix + "-old");
    }

    @Nested
    class Backend implements WaitQueueContract, RedisDirectoryContract {
        @Override
        public LockBackend backend() {
            return bridge;
        }

        @Override
        public LockBackend another() {
            return bridged(RedisLockBackend.create(REDIS.server().uri()).keyPrefix(fixture.prefix));
        }
    }

    @Nested
    @Execution(ExecutionMode.CONCURRENT)
    class Client implements LockCancellationContract, LockQueueContract {
        @Override
        public LockBackend backend() {
            return bridged(fixture.otherBackend());
        }
    }
}
