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
@Tag("full")
class HazelcastClientContractTest implements LockCancellationContract {
    private static HazelcastInstance client;

    /** Warms up, because the first call creates the CP group, which takes longer than the tests' leases last. */
    @BeforeAll
    static void warm() {
        client = HazelcastCluster.shared().client();
        HazelcastFixture.get(HazelcastFixture.backend(client)
                .tryAcquire(HazelcastFixture.command("warm", HazelcastFixture.holder())));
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
