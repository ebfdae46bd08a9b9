package io.reactivelock.speed.consensus;

import io.reactivelock.speed.harness.TrialServers;
import io.reactivelock.testservers.EtcdServer;
import org.openjdk.jmh.annotations.Param;

/** The free cycle in etcd. Run with {@code benchmarks/speed/run --only etcd}. */
public class EtcdCycle extends ConsensusCycle {
    /** The lock implementation to measure. */
    @Param
    @SuppressWarnings("NullAway.Init") // JMH sets it
    public EtcdSubject subject;

    @Override
    ConsensusSubject subject() {
        return subject;
    }

    @Override
    String address(TrialServers servers) {
        return servers.address(
                EtcdServer.PROPERTY,
                () -> servers.closeLater(EtcdScenario.startServer(), EtcdServer::close)
                        .uri());
    }
}
