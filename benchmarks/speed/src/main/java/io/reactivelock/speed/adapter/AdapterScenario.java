package io.reactivelock.speed.adapter;

import io.reactivelock.speed.harness.Bench;
import io.reactivelock.speed.harness.Jmh;
import io.reactivelock.speed.harness.Metric;
import io.reactivelock.speed.harness.Scenario;
import io.reactivelock.speed.harness.ScenarioResult;
import io.reactivelock.speed.harness.Scores;
import io.reactivelock.speed.harness.Workload;
import java.util.List;
import java.util.Map;

/** The scenario that runs {@link AdapterCycle}. */
public final class AdapterScenario implements Scenario {
    private static final String ALLOCATED = "gc.alloc.rate.norm";
    private static final List<Adapter> NEEDED =
            List.of(Adapter.REACTOR, Adapter.VERTX, Adapter.VERTX_SHARED_LOOP, Adapter.MUTINY);

    @Override
    public String name() {
        return "adapter";
    }

    @Override
    public String title() {
        return "Vert.x and Mutiny adapters";
    }

    @Override
    public boolean isQuick() {
        return false;
    }

    @Override
    public ScenarioResult run(Bench bench) {
        List<Adapter> adapters = bench.plan().hasAllPeers() ? List.of(Adapter.values()) : NEEDED;
        Workload lone = new Workload("inFlight1", bench.redis(), adapters, 4);
        Workload concurrent = new Workload("inFlight64", bench.redis(), adapters, 1);
        Map<Workload, Scores> scores = Jmh.run(bench, AdapterCycle.class, "adapter", lone, concurrent);
        Scores one = lone.in(scores);
        Scores many = concurrent.in(scores);
        ScenarioResult.Builder result = new ScenarioResult.Builder(this);
        for (Adapter adapter : adapters) {
            result.figure("1 in flight", "cycles/s", adapter.title(), one.of(adapter))
                    .figure("64 in flight", "cycles/s", adapter.title(), many.of(adapter))
                    .figure("allocated, 1 in flight", "bytes/cycle", adapter.title(), one.of(adapter, ALLOCATED));
        }
        if (adapters.contains(Adapter.SHARED_DATA_LOCAL)) {
            result.note("The local SharedData lock works within one process and has no expiry, renewal or token.");
        }
        return result.value(Metric.VERTX1_VS_REACTOR, one.ratio(Adapter.VERTX, Adapter.REACTOR))
                .value(Metric.VERTX64_VS_REACTOR, many.ratio(Adapter.VERTX, Adapter.REACTOR))
                .value(Metric.VERTX_SHARED1_VS_REACTOR, one.ratio(Adapter.VERTX_SHARED_LOOP, Adapter.REACTOR))
                .value(Metric.VERTX_SHARED64_VS_REACTOR, many.ratio(Adapter.VERTX_SHARED_LOOP, Adapter.REACTOR))
                .value(Metric.MUTINY1_VS_REACTOR, one.ratio(Adapter.MUTINY, Adapter.REACTOR))
                .value(Metric.MUTINY64_VS_REACTOR, many.ratio(Adapter.MUTINY, Adapter.REACTOR))
                .build();
    }
}
