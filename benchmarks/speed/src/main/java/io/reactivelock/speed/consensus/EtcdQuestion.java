package io.reactivelock.speed.consensus;

import static io.reactivelock.speed.consensus.EtcdSubject.BARE;
import static io.reactivelock.speed.consensus.EtcdSubject.LOCK_API;
import static io.reactivelock.speed.consensus.EtcdSubject.REACTIVE_LOCK;

import io.reactivelock.speed.harness.Bench;
import io.reactivelock.speed.harness.BenchmarkException;
import io.reactivelock.speed.harness.Key;
import io.reactivelock.speed.harness.Question;
import io.reactivelock.speed.harness.QuestionResult;
import io.reactivelock.testservers.EtcdServer;
import java.util.List;
import java.util.Set;

/** Measures {@link EtcdSubject} on one server. */
public final class EtcdQuestion implements Question {
    /** The share of the plan's hand-offs. It is low because a hand-off of the Lock API takes up to 100 ms. */
    private static final int HAND_OFF_DIVISOR = 25;

    @Override
    public String name() {
        return "etcd";
    }

    @Override
    public String title() {
        return "Locks in etcd";
    }

    @Override
    public Set<Key> keys() {
        return Set.of(Key.ETCD1_VS_BARE, Key.ETCD64_VS_BARE, Key.ETCD_HANDOFF_P50_VS_LOCK_API);
    }

    @Override
    public boolean isQuick() {
        return false;
    }

    @Override
    public QuestionResult answer(Bench bench) {
        EtcdServer.missingExecutable().ifPresent(reason -> {
            throw new BenchmarkException("Cannot run the etcd benchmark: " + reason + ".");
        });
        QuestionResult.Builder answer = new QuestionResult.Builder(this);
        // sync writes to disk, as in production
        try (EtcdServer server = EtcdServer.start("--unsafe-no-fsync=false")) {
            int handOffs = bench.plan().handOffs() / HAND_OFF_DIVISOR;
            LockRace race =
                    LockRace.run(bench, EtcdCycle.class, List.of(EtcdSubject.values()), server.uri(), handOffs, answer);
            answer.note("The server is " + server.description() + ". It waits for its disk.")
                    .value(Key.ETCD1_VS_BARE, race.one().ratio(REACTIVE_LOCK, BARE))
                    .value(Key.ETCD64_VS_BARE, race.many().ratio(REACTIVE_LOCK, BARE))
                    .value(Key.ETCD_HANDOFF_P50_VS_LOCK_API, race.handOffs().ratio(REACTIVE_LOCK, LOCK_API, 50));
        }
        bench.progress().accept("Etcd-held");
        RenewalCost.ofEachSize(RenewalCost::inEtcd).forEach(cost -> cost.addFigures(answer, REACTIVE_LOCK));
        return answer.build();
    }
}
