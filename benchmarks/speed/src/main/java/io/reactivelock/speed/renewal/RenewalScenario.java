package io.reactivelock.speed.renewal;

import static io.reactivelock.speed.subject.Subject.REACTIVE_LOCK;
import static io.reactivelock.speed.subject.Subject.REDISSON;

import io.reactivelock.speed.harness.Bench;
import io.reactivelock.speed.harness.Metric;
import io.reactivelock.speed.harness.RedisStats;
import io.reactivelock.speed.harness.Scenario;
import io.reactivelock.speed.harness.ScenarioResult;
import io.reactivelock.speed.subject.Subject;
import java.time.Duration;
import java.util.EnumMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.function.ToDoubleFunction;

/** The scenario that measures {@link HeldLeases}. Subjects run one at a time, so they do not share the server's CPU. */
public final class RenewalScenario implements Scenario {
    private record Column(String metric, String unit, ToDoubleFunction<HeldLeases> of) {}

    private static final List<Column> COLUMNS = List.of(
            new Column("script calls per 100 renewals", "calls", HeldLeases::callsPer100),
            new Column("Redis CPU", "% of a processor", HeldLeases::cpuPercent),
            new Column("client heap", "bytes/lease", HeldLeases::heapBytes),
            new Column("renewed late or lost", "leases", HeldLeases::late));

    @Override
    public String name() {
        return "renewal";
    }

    @Override
    public String title() {
        return "Renewal of held leases";
    }

    @Override
    public ScenarioResult run(Bench bench) {
        int count = bench.plan().leases();
        Duration leaseTime = bench.plan().heldLeaseTime();
        Map<Subject, HeldLeases> measured = new EnumMap<>(Subject.class);
        try (RedisStats redis = new RedisStats(bench.redis())) {
            for (Subject subject : bench.plan().subjects(List.of(REACTIVE_LOCK), List.of(REDISSON))) {
                redis.flush();
                bench.progress().accept("HeldLeases-" + subject);
                Holders holders = subject == REACTIVE_LOCK
                        ? new OurHolders(bench.redis(), leaseTime, count)
                        : new RedissonHolders(bench.redis(), leaseTime, count, redis);
                measured.put(subject, HeldLeases.measure(holders, count, leaseTime, redis));
            }
        }
        return result(count, leaseTime, measured);
    }

    private ScenarioResult result(int count, Duration leaseTime, Map<Subject, HeldLeases> measured) {
        ScenarioResult.Builder result = new ScenarioResult.Builder(this);
        HeldLeases ours = REACTIVE_LOCK.in(measured);
        COLUMNS.forEach(column -> result.figures(
                column.metric(),
                column.unit(),
                List.copyOf(measured.keySet()),
                subject -> column.of().applyAsDouble(subject.in(measured))));
        return result.note(String.format(
                        Locale.ROOT,
                        "One client holds %,d leases with a lease time of %d s and renews them every third of that"
                                + " time. The measurement lasts %d s. For Redisson, only lost leases are counted,"
                                + " not late renewals. Bare Lettuce and ShedLock do not renew. Spring Integration"
                                + " (not measured) renews with one task per lock if it is given a scheduler.",
                        count,
                        leaseTime.toSeconds(),
                        leaseTime.toSeconds()))
                .value(Metric.RENEW_CALLS_PER_100_LEASES, ours.callsPer100())
                .value(Metric.RENEW_LATE, (double) ours.late())
                .value(Metric.HEAP_BYTES_PER_LEASE, ours.heapBytes())
                .build();
    }
}
