package io.reactivelock.speed.consensus;

import static io.reactivelock.speed.consensus.ZooKeeperSubject.BARE;
import static io.reactivelock.speed.consensus.ZooKeeperSubject.CURATOR;
import static io.reactivelock.speed.consensus.ZooKeeperSubject.REACTIVE_LOCK;

import io.reactivelock.speed.harness.Bench;
import io.reactivelock.speed.harness.Key;
import io.reactivelock.speed.harness.Question;
import io.reactivelock.speed.harness.QuestionResult;
import io.reactivelock.testservers.ZooKeeperMember;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.apache.zookeeper.Version;

/** Measures {@link ZooKeeperSubject} on one server. */
public final class ZooKeeperQuestion implements Question {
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
    public Set<Key> keys() {
        return Set.of(
                Key.ZOOKEEPER1_VS_BARE, Key.ZOOKEEPER64_VS_BARE, Key.ZOOKEEPER1_VS_CURATOR, Key.ZOOKEEPER64_VS_CURATOR);
    }

    @Override
    public boolean isQuick() {
        return false;
    }

    @Override
    public QuestionResult answer(Bench bench) {
        QuestionResult.Builder answer = new QuestionResult.Builder(this);
        try (ZooKeeperMember server = ZooKeeperMember.start(1, i -> Map.of()).get(0)) {
            String address = "127.0.0.1:" + server.port();
            LockRace race =
                    LockRace.run(bench, ZooKeeperCycle.class, List.of(ZooKeeperSubject.values()), address, answer);
            answer.value(Key.ZOOKEEPER1_VS_BARE, race.one().ratio(REACTIVE_LOCK, BARE))
                    .value(Key.ZOOKEEPER64_VS_BARE, race.many().ratio(REACTIVE_LOCK, BARE))
                    .value(Key.ZOOKEEPER1_VS_CURATOR, race.one().ratio(REACTIVE_LOCK, CURATOR))
                    .value(Key.ZOOKEEPER64_VS_CURATOR, race.many().ratio(REACTIVE_LOCK, CURATOR));
        }
        bench.progress().accept("ZooKeeper-held");
        RenewalCost.ofEachSize(RenewalCost::inZooKeeper).forEach(cost -> cost.addFigures(answer, REACTIVE_LOCK));
        return answer.note(serverNote()).build();
    }
}
