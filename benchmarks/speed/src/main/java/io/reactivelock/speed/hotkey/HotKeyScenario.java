package io.reactivelock.speed.hotkey;

import static io.reactivelock.speed.subject.Subject.REACTIVE_LOCK;
import static io.reactivelock.speed.subject.Subject.REDISSON;
import static io.reactivelock.speed.subject.Subject.REDISSON_FAIR;
import static io.reactivelock.speed.subject.Subject.SPRING_INTEGRATION;

import io.reactivelock.speed.harness.Bench;
import io.reactivelock.speed.harness.Jmh;
import io.reactivelock.speed.harness.Metric;
import io.reactivelock.speed.harness.Ratios;
import io.reactivelock.speed.harness.Scenario;
import io.reactivelock.speed.harness.ScenarioResult;
import io.reactivelock.speed.harness.Scores;
import io.reactivelock.speed.harness.Workload;
import io.reactivelock.speed.subject.Subject;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;

/** The scenario that runs {@link OneClient}, {@link ManyClients} and {@link DrainedQueue}. */
public final class HotKeyScenario implements Scenario {
    private static final List<Subject> NEEDED = List.of(REACTIVE_LOCK, REDISSON);

    @Override
    public String name() {
        return "hot-key";
    }

    @Override
    public String title() {
        return "Contended lock (hot key)";
    }

    @Override
    public ScenarioResult run(Bench bench) {
        List<Subject> subjects = bench.plan().subjects(NEEDED, List.of(REDISSON_FAIR, SPRING_INTEGRATION));
        Scores local = run(bench, OneClient.class, "waiters100", subjects);
        Scores remote = run(bench, ManyClients.class, "clients16", subjects);
        Map<Subject, Double> scriptCalls = new EnumMap<>(Subject.class);
        subjects.forEach(subject -> {
            bench.progress().accept("DrainedQueue-" + subject);
            scriptCalls.put(subject, DrainedQueue.scriptCallsPerHandOff(subject, bench.redis()));
        });

        ScenarioResult.Builder result = new ScenarioResult.Builder(this);
        result.figures("1 client, 100 waiters", "cycles/s", subjects, local::of)
                .figures("16 clients, 1 waiter each", "cycles/s", subjects, remote::of)
                .figures("16 clients, fairness", "ratio", subjects, subject -> fairness(remote, subject))
                .figures("16 clients, script calls", "calls/hand-off", subjects, scriptCalls::get);
        return result.note("Fairness is the lowest number of grants per client divided by the highest. Bare Lettuce"
                        + " and ShedLock are not measured because they cannot wait for a lock.")
                .value(Metric.HOT_LOCAL_VS_REDISSON, local.ratio(REACTIVE_LOCK, REDISSON))
                .value(Metric.HOT_REMOTE_VS_REDISSON, remote.ratio(REACTIVE_LOCK, REDISSON))
                .value(Metric.HOT_REMOTE_FAIRNESS, fairness(remote, REACTIVE_LOCK))
                .value(Metric.HOT_REMOTE_EVALSHA_PER_HANDOFF, Objects.requireNonNull(scriptCalls.get(REACTIVE_LOCK)))
                .build();
    }

    private static Scores run(Bench bench, Class<?> benchmark, String method, List<Subject> subjects) {
        Workload workload = new Workload(method, bench.redis(), subjects, 4);
        return workload.in(Jmh.run(bench, benchmark, "subject", workload));
    }

    private static double fairness(Scores scores, Subject subject) {
        return Ratios.ratio(scores.of(subject, "fewest"), scores.of(subject, "most"));
    }
}
