package io.reactivelock.speed.freecycle;

import static io.reactivelock.speed.subject.Subject.BARE_LETTUCE;
import static io.reactivelock.speed.subject.Subject.REACTIVE_LOCK;
import static io.reactivelock.speed.subject.Subject.REDISSON;
import static io.reactivelock.speed.subject.Subject.REDISSON_FAIR;
import static io.reactivelock.speed.subject.Subject.SHEDLOCK;
import static io.reactivelock.speed.subject.Subject.SPRING_INTEGRATION;

import io.reactivelock.speed.harness.Bench;
import io.reactivelock.speed.harness.CpuProfiler;
import io.reactivelock.speed.harness.Jmh;
import io.reactivelock.speed.harness.Metric;
import io.reactivelock.speed.harness.Scenario;
import io.reactivelock.speed.harness.ScenarioResult;
import io.reactivelock.speed.harness.Scores;
import io.reactivelock.speed.harness.Workload;
import io.reactivelock.speed.subject.Subject;
import java.util.List;
import java.util.Map;

/** The scenario that runs {@link FreeCycle}. */
public final class FreeCycleScenario implements Scenario {
    private static final String ALLOCATED = "gc.alloc.rate.norm";
    private static final List<Subject> NEEDED = List.of(BARE_LETTUCE, REACTIVE_LOCK, REDISSON);

    @Override
    public String name() {
        return "free-cycle";
    }

    @Override
    public String title() {
        return "Uncontended lock (acquire and release)";
    }

    @Override
    public ScenarioResult run(Bench bench) {
        List<Subject> all = bench.plan().subjects(NEEDED, List.of(REDISSON_FAIR, SPRING_INTEGRATION, SHEDLOCK));
        List<Subject> reactive = bench.plan().subjects(NEEDED, List.of(REDISSON_FAIR));
        Workload lone = new Workload("inFlight1", bench.redis(), all, 4);
        Workload concurrent = new Workload("inFlight64", bench.redis(), all, 1);
        Workload crowded = new Workload("inFlight1024", bench.redis(), reactive, 1);
        Map<Workload, Scores> scores = Jmh.run(bench, FreeCycle.class, "subject", lone, concurrent, crowded);
        Scores one = lone.in(scores);
        Scores many = concurrent.in(scores);
        Scores veryMany = crowded.in(scores);

        ScenarioResult.Builder result = new ScenarioResult.Builder(this);
        result.figures("1 in flight", "cycles/s", all, one::of)
                .figures("64 in flight", "cycles/s", all, many::of)
                .figures("1,024 in flight", "cycles/s", reactive, veryMany::of)
                .figures("allocated, 1 in flight", "bytes/cycle", all, subject -> one.of(subject, ALLOCATED))
                .figures("allocated, 64 in flight", "bytes/cycle", all, subject -> many.of(subject, ALLOCATED));
        cpu(result, "1 in flight", one, all);
        cpu(result, "64 in flight", many, all);
        if (!all.equals(reactive)) {
            result.note("Blocking libraries are not measured with 1,024 in flight, which would take 1,024 threads.");
        }
        return result.value(Metric.FREE1_VS_BARE, one.ratio(REACTIVE_LOCK, BARE_LETTUCE))
                .value(Metric.FREE1_VS_REDISSON, one.ratio(REACTIVE_LOCK, REDISSON))
                .value(Metric.FREE64_VS_BARE, many.ratio(REACTIVE_LOCK, BARE_LETTUCE))
                .value(Metric.FREE64_VS_REDISSON, many.ratio(REACTIVE_LOCK, REDISSON))
                .value(Metric.FREE1024_VS_BARE, veryMany.ratio(REACTIVE_LOCK, BARE_LETTUCE))
                .value(Metric.CPU1_VS_BARE, one.cpuRatio(REACTIVE_LOCK, BARE_LETTUCE))
                .value(Metric.CPU1_VS_REDISSON, one.cpuRatio(REACTIVE_LOCK, REDISSON))
                .value(Metric.CPU64_VS_BARE, many.cpuRatio(REACTIVE_LOCK, BARE_LETTUCE))
                .value(Metric.CPU64_VS_REDISSON, many.cpuRatio(REACTIVE_LOCK, REDISSON))
                .value(Metric.BYTES_PER_CYCLE, one.of(REACTIVE_LOCK, ALLOCATED))
                .value(Metric.BYTES_PER_CYCLE_64, many.of(REACTIVE_LOCK, ALLOCATED))
                .value(Metric.BYTES_PER_CYCLE_REDISSON, one.of(REDISSON, ALLOCATED))
                .build();
    }

    private static void cpu(ScenarioResult.Builder result, String metric, Scores scores, List<Subject> subjects) {
        result.figures(
                        "client CPU, " + metric,
                        "µs CPU/cycle",
                        subjects,
                        subject -> scores.of(subject, CpuProfiler.CLIENT))
                .figures(
                        "server CPU, " + metric,
                        "µs CPU/cycle",
                        subjects,
                        subject -> scores.of(subject, CpuProfiler.SERVER));
    }
}
