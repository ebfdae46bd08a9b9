package io.reactivelock.speed.consensus;

import static io.reactivelock.speed.consensus.EtcdSubject.BARE;
import static io.reactivelock.speed.consensus.EtcdSubject.REACTIVE_LOCK;

import io.reactivelock.speed.harness.Bench;
import io.reactivelock.speed.harness.BenchmarkException;
import io.reactivelock.speed.harness.Metric;
import io.reactivelock.speed.harness.Scenario;
import io.reactivelock.speed.harness.ScenarioResult;
import io.reactivelock.testservers.EtcdServer;
import java.util.List;

/** Measures {@link EtcdSubject} on one server. */
public final class EtcdScenario implements Scenario {
    /** Starts a server that syncs its writes to disk, as in production. */
    public static EtcdServer startServer() {
        EtcdServer.missingExecutable().ifPresent(reason -> {
            throw new BenchmarkException("Cannot run the etcd benchmark: " + reason + ".");
        });
        return EtcdServer.start("--unsafe-no-fsync=false");
    }

    /** Returns the sentences about that server for the report. */
    public static String note(EtcdServer server) {
        return "The server is " + server.description() + ". It waits for its disk.";
    }

    @Override
    public String name() {
        return "etcd";
    }

    @Override
    public String title() {
        return "Locks in etcd";
    }

    @Override
    public boolean isQuick() {
        return false;
    }

    @Override
    public ScenarioResult run(Bench bench) {
        ScenarioResult.Builder result = new ScenarioResult.Builder(this);
        try (EtcdServer server = startServer()) {
            LockRace race = LockRace.run(bench, EtcdCycle.class, List.of(EtcdSubject.values()), server.uri(), result);
            result.note(note(server))
                    .value(Metric.ETCD1_VS_BARE, race.one().ratio(REACTIVE_LOCK, BARE))
                    .value(Metric.ETCD64_VS_BARE, race.many().ratio(REACTIVE_LOCK, BARE));
        }
        bench.progress().accept("Etcd-held");
        RenewalCost.ofEachSize(RenewalCost::inEtcd).forEach(cost -> cost.addFigures(result, REACTIVE_LOCK));
        return result.build();
    }
}
