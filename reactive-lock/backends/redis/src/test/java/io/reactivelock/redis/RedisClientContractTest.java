package io.reactivelock.redis;

import io.reactivelock.spi.LockBackend;
import io.reactivelock.testkit.LockCancellationContract;
import io.reactivelock.testkit.LockQueueContract;
import io.reactivelock.testservers.RedisExtension;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;

/** Runs the client's contracts on Redis, with signals and with polling. */
class RedisClientContractTest {
    @RegisterExtension
    static final RedisExtension REDIS = new RedisExtension();

    @AutoClose
    private final RedisFixture fixture = new RedisFixture(REDIS.server());

    @Nested
    @Execution(ExecutionMode.CONCURRENT)
    @Tag("delayed")
    class WithSignals implements LockCancellationContract, LockQueueContract {
        @Override
        public LockBackend backend() {
            return fixture.otherBackend();
        }
    }

    @Nested
    @Execution(ExecutionMode.CONCURRENT)
    @Tag("full")
    class Polling implements LockCancellationContract {
        @Override
        public LockBackend backend() {
            return RedisLockBackend.polling(fixture.admin, fixture.prefix);
        }
    }
}
