package io.reactivelock.speed.consensus;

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
}
