package io.reactivelock.zookeeper;

import io.reactivelock.spi.LockBackend;
import io.reactivelock.testkit.LockCancellationContract;
import io.reactivelock.testkit.LockQueueContract;
import io.reactivelock.testservers.ReplyDelay;
import io.reactivelock.testservers.ZooKeeperExtension;
import java.time.Duration;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;

/** Runs the contracts of the lock client on ZooKeeper. */
@Execution(ExecutionMode.CONCURRENT)
@Tag("nightly")
@Tag("delayed")
class ZooKeeperClientContractTest implements LockCancellationContract, LockQueueContract {
    @RegisterExtension
    static final ZooKeeperExtension ZOOKEEPER = new ZooKeeperExtension();

    private Duration leaseTime = LockQueueContract.super.leaseTime();

    @Override
    public Duration leaseTime() {
        return leaseTime;
    }

    /** A closing backend gives its lease to a new session, which has only the rest of the lease time to connect. */
    @Test
    @Override
    @DisplayName("C10: holdAtLeast keeps the lock after the client, its backend and its connections close")
    public void holdsAtLeastThoughAllIsClosed() {
        leaseTime = Duration.ofSeconds(ReplyDelay.isSet() ? 30 : 4);
        LockQueueContract.super.holdsAtLeastThoughAllIsClosed();
    }

    @Override
    public LockBackend backend() {
        return ZooKeeperLockBackend.create(ZOOKEEPER.ensemble().connectString()).sessionTimeout(Duration.ofMinutes(4));
    }
}
