package io.reactivelock.hazelcast;

import com.hazelcast.core.HazelcastInstance;
import io.reactivelock.spi.LockBackend;
import io.reactivelock.testkit.LockCancellationContract;
import io.reactivelock.testservers.HazelcastCluster;
import java.time.Duration;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;

/** Runs the client's contracts on Hazelcast. */
@Execution(ExecutionMode.CONCURRENT)
@Tag("nightly")
@Tag("delayed")
class HazelcastClientContractTest implements LockCancellationContract {
    private static HazelcastInstance client;

    @BeforeAll
    static void open() {
        client = HazelcastCluster.shared().client();
    }

    @Override
    public Duration leaseTime() {
        return Duration.ofSeconds(2);
    }

    @Override
    public LockBackend backend() {
        return HazelcastFixture.backend(client);
    }
}
