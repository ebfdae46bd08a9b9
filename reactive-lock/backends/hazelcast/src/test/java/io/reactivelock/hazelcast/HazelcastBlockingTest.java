package io.reactivelock.hazelcast;

import static io.reactivelock.BackendChecks.assertNothingBlocks;

import io.reactivelock.BlockingCanary;
import io.reactivelock.testservers.HazelcastCluster;
import java.util.stream.Stream;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** G1: no call blocks a non-blocking thread, including the first call. */
@Tag("nightly")
class HazelcastBlockingTest implements BlockingCanary {
    @Test
    @DisplayName("G1: nothing blocks, on a client or on a member")
    void nothingBlocks() {
        HazelcastCluster cluster = HazelcastCluster.shared();
        Stream.concat(Stream.of(cluster.client()), cluster.members().stream().limit(1))
                .forEach(hazelcast -> assertNothingBlocks(HazelcastFixture.backend(hazelcast)));
    }
}
