package io.reactivelock.speed.consensus;

import static io.reactivelock.speed.consensus.ZooKeeperSubject.BARE;
import static io.reactivelock.speed.consensus.ZooKeeperSubject.CURATOR;
import static io.reactivelock.speed.consensus.ZooKeeperSubject.REACTIVE_LOCK;

import io.reactivelock.speed.harness.Bench;
import io.reactivelock.speed.harness.Metric;
import io.reactivelock.speed.harness.Scenario;
import io.reactivelock.speed.harness.ScenarioResult;
import io.reactivelock.testservers.ZooKeeperMember;
import java.util.List;
import java.util.Map;
import org.apache.zookeeper.Version;

/** Measures {@link ZooKeeperSubject} on one server. */
public final class ZooKeeperScenario implements Scenario {
    /** Returns the sentences about the server for the report. */
    public static String serverNote() {
        return "The server is ZooKeeper " + Version.getVersion().replaceFirst("-.*", "") + ". It writes its transaction"
                + " log without waiting for the disk, and its JVM uses only the C1 compiler.";
    }

    @Override
    public String name() {
        return "zookeeper";
    }

    @Override
    public String title() {
        return "Locks in ZooKeeper";
    }

    @Override
    public boolean isQuick() {
        return false;
    }

    @Override
    public ScenarioResult run(Bench bench) {
        ScenarioResult.Builder result = new ScenarioResult.Builder(this);
        try (ZooKeeperMember server = ZooKeeperMember.start(1, i -> Map.of()).get(0)) {
            String address = "127.0.0.1:" + server.port();
            LockRace race =
                    LockRace.run(bench, ZooKeeperCycle.class, List.of(ZooKeeperSubject.values()), address, result);
            result.value(Metric.ZOOKEEPER1_VS_BARE, race.one().ratio(REACTIVE_LOCK, BARE))
                    .value(Metric.ZOOKEEPER64_VS_BARE, race.many().ratio(REACTIVE_LOCK, BARE))
                    .value(Metric.ZOOKEEPER1_VS_CURATOR, race.one().ratio(REACTIVE_LOCK, CURATOR))
                    .value(Metric.ZOOKEEPER64_VS_CURATOR, race.many().ratio(REACTIVE_LOCK, CURATOR));
        }
        bench.progress().accept("ZooKeeper-held");
        RenewalCost.ofEachSize(RenewalCost::inZooKeeper).forEach(cost -> cost.addFigures(result, REACTIVE_LOCK));
        return result.note(serverNote()).build();
    }
}
