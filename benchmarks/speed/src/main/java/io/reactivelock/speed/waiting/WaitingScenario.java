package io.reactivelock.speed.waiting;

import io.reactivelock.speed.harness.Bench;
import io.reactivelock.speed.harness.Metric;
import io.reactivelock.speed.harness.RedisStats;
import io.reactivelock.speed.harness.Scenario;
import io.reactivelock.speed.harness.ScenarioResult;
import io.reactivelock.speed.subject.Subject;
import java.util.Locale;

/** The scenario that measures {@link SilentWaiters} with 10,000 and 50,000 waiters. */
public final class WaitingScenario implements Scenario {
    private static final int FEW = 10_000;
    private static final int MANY = 50_000;

    @Override
    public String name() {
        return "waiting";
    }

    @Override
    public String title() {
        return "Cost of idle waiters";
    }

    /** Returns false: the measurement spans several lease times and takes minutes. */
    @Override
    public boolean isQuick() {
        return false;
    }

    @Override
    public ScenarioResult run(Bench bench) {
        try (RedisStats redis = new RedisStats(bench.redis())) {
            SilentWaiters few = measure(bench, redis, FEW);
            SilentWaiters many = measure(bench, redis, MANY);
            ScenarioResult.Builder result = new ScenarioResult.Builder(this);
            figures(result, FEW, few);
            figures(result, MANY, many);
            return result.note("Each waiter waits for a different lock. All waiters share one client, and a second"
                            + " client holds the locks with a lease time of "
                            + Subject.LEASE_TIME.toSeconds() + " s. The cost of the renewals is subtracted.")
                    .value(Metric.WAIT_CALLS_10K, few.callsPerSecond())
                    .value(Metric.WAIT_CPU_10K, few.cpuPercent())
                    .value(Metric.WAIT_CALLS_50K, many.callsPerSecond())
                    .value(Metric.WAIT_FREE_CYCLE, few.freeCycleRatio())
                    .build();
        }
    }

    private static void figures(ScenarioResult.Builder result, int count, SilentWaiters measured) {
        String waiters = String.format(Locale.ROOT, "%,d waiters", count);
        String ours = Subject.REACTIVE_LOCK.title();
        result.figure(waiters + ": script calls", "calls/s", ours, measured.callsPerSecond())
                .figure(waiters + ": Redis CPU", "% of a processor", ours, measured.cpuPercent())
                .figure(waiters + ": slowdown of an uncontended lock", "times", ours, measured.freeCycleRatio());
    }

    private static SilentWaiters measure(Bench bench, RedisStats redis, int count) {
        bench.progress().accept("SilentWaiters-" + count);
        redis.flush();
        return SilentWaiters.measure(bench.redis(), count, Subject.LEASE_TIME, Subject.LEASE_TIME, redis);
    }
}
