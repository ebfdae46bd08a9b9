package io.reactivelock.redis;

import static io.reactivelock.Waiting.PATIENCE;

import io.reactivelock.spi.LockBackend;
import io.reactivelock.testkit.LockCancellationContract;
import io.reactivelock.testkit.LockQueueContract;
import io.reactivelock.testkit.PermitHandOffContract;
import io.reactivelock.testkit.PermitLocks;
import io.reactivelock.testservers.RedisExtension;
import java.time.Duration;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;

/** Permits pass their own contracts, and with a limit of one also the contracts of locks. */
@Tag("full")
class RedisPermitsTest {
    @RegisterExtension
    static final RedisExtension REDIS = new RedisExtension();

    private RedisFixture fixture;
    private RedisLockBackend backend;

    @BeforeEach
    void open() {
        fixture = new RedisFixture(REDIS.server());
        backend = fixture.otherBackend();
    }

    @AfterEach
    void close() {
        backend.close().block(PATIENCE);
        fixture.close();
    }

    @Nested
    @Execution(ExecutionMode.CONCURRENT)
    @Tag("delayed")
    class OfABackend implements PermitHandOffContract, RedisDirectoryContract {
        @Override
        public LockBackend backend() {
            return backend.permits().orElseThrow();
        }

        /** Some tests wait until the claim of such a client has ended. */
        @Override
        public LockBackend another() {
            return PermitLocks.of(fixture.otherBackend().claimTime(Duration.ofSeconds(10)));
        }
    }

    @Nested
    @Execution(ExecutionMode.CONCURRENT)
    class OfAClient implements LockCancellationContract, LockQueueContract {
        @Override
        public LockBackend backend() {
            return PermitLocks.of(fixture.otherBackend());
        }
    }
}
