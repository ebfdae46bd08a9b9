package io.reactivelock.speed.consensus;

import io.reactivelock.speed.harness.TrialServers;
import io.reactivelock.testservers.ZooKeeperEnsemble;
import io.reactivelock.testservers.ZooKeeperMember;
import java.util.Map;
import org.openjdk.jmh.annotations.Param;

/** The free cycle in ZooKeeper. Run with {@code benchmarks/speed/run --only zookeeper}. */
public class ZooKeeperCycle extends ConsensusCycle {
    /** The lock implementation to measure. */
    @Param
    @SuppressWarnings("NullAway.Init") // JMH sets it
    public ZooKeeperSubject subject;

    @Override
    ConsensusSubject subject() {
        return subject;
    }

    @Override
    String address(TrialServers servers) {
        return servers.address(ZooKeeperEnsemble.PROPERTY, () -> {
            ZooKeeperMember server = ZooKeeperMember.start(1, i -> Map.of()).get(0);
            return "127.0.0.1:"
                    + servers.closeLater(server, ZooKeeperMember::close).port();
        });
    }
}
