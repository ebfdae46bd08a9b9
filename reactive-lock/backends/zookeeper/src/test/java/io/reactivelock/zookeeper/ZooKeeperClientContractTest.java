package io.reactivelock.zookeeper;

import io.reactivelock.spi.LockBackend;
import io.reactivelock.testkit.LockCancellationContract;
import io.reactivelock.testkit.LockQueueContract;
import io.reactivelock.testservers.ZooKeeperExtension;
import java.time.Duration;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;

/** Runs the contracts of the lock client on ZooKeeper. */
@Execution(ExecutionMode.CONCURRENT)
@Tag("full")
@Tag("delayed")
class ZooKeeperClientContractTest implements LockCancellationContract, LockQueueContract {
    @RegisterExtension
    static final ZooKeeperExtension ZOOKEEPER = new ZooKeeperExtension();

    @Override
    public LockBackend backend() {
        return ZooKeeperLockBackend.create(ZOOKEEPER.ensemble().connectString()).sessionTimeout(Duration.ofMinutes(4));
    }
}
