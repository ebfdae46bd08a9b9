package io.reactivelock.speed.spring;

import io.reactivelock.speed.harness.Bench;
import io.reactivelock.speed.harness.Jmh;
import io.reactivelock.speed.harness.Metric;
import io.reactivelock.speed.harness.Scenario;
import io.reactivelock.speed.harness.ScenarioResult;
import io.reactivelock.speed.harness.Scores;
import io.reactivelock.speed.harness.Workload;
import java.util.List;

/** The scenario that runs {@link LockFormCycle}. */
public final class SpringScenario implements Scenario {
    private static final String ALLOCATED = "gc.alloc.rate.norm";

    @Override
    public String name() {
        return "spring";
    }

    @Override
    public String title() {
        return "Overhead of the Spring annotation, meters and observations";
    }

    @Override
    public boolean isQuick() {
        return false;
    }

    @Override
    public ScenarioResult run(Bench bench) {
        Workload lone = new Workload("inFlight1", bench.redis(), List.of(LockForm.values()), 4);
        Scores scores = lone.in(Jmh.run(bench, LockFormCycle.class, "form", lone));
        ScenarioResult.Builder result = new ScenarioResult.Builder(this);
        for (LockForm form : LockForm.values()) {
            result.figure("1 in flight", "cycles/s", form.title(), scores.of(form))
                    .figure("allocated, 1 in flight", "bytes/cycle", form.title(), scores.of(form, ALLOCATED));
        }
        return result.value(Metric.LOCKED_VS_WITH_LOCK, scores.ratio(LockForm.LOCKED, LockForm.WITH_LOCK))
                .value(Metric.METERS_VS_NONE, scores.ratio(LockForm.METERS, LockForm.WITH_LOCK))
                .value(Metric.OBSERVATIONS_OFF_VS_NONE, scores.ratio(LockForm.OBSERVATIONS_OFF, LockForm.WITH_LOCK))
                .value(Metric.OBSERVATIONS_VS_NONE, scores.ratio(LockForm.OBSERVATIONS, LockForm.WITH_LOCK))
                .build();
    }
}
