package io.reactivelock.speed.permits;

import io.reactivelock.speed.harness.Bench;
import io.reactivelock.speed.harness.Jmh;
import io.reactivelock.speed.harness.Metric;
import io.reactivelock.speed.harness.RedisStats;
import io.reactivelock.speed.harness.Scenario;
import io.reactivelock.speed.harness.ScenarioResult;
import io.reactivelock.speed.harness.Scores;
import io.reactivelock.speed.harness.Workload;
import io.reactivelock.speed.subject.MeasuredLock;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import reactor.core.publisher.Flux;

/** The scenario that runs {@link SharedCycle} and measures the Redis memory per holder. */
public final class PermitsScenario implements Scenario {
    private static final int HOLDERS = 1_000;

    @Override
    public String name() {
        return "permits";
    }

    @Override
    public String title() {
        return "Permits and read locks";
    }

    @Override
    public boolean isQuick() {
        return false;
    }

    @Override
    public ScenarioResult run(Bench bench) {
        List<Sharing> free = List.of(Sharing.LOCK, Sharing.PERMITS);
        List<Sharing> shared =
                List.of(Sharing.PERMITS, Sharing.REDISSON_PERMITS, Sharing.READERS, Sharing.REDISSON_READERS);
        Workload lone = new Workload("inFlight1", bench.redis(), free, 3);
        Workload concurrent = new Workload("inFlight64", bench.redis(), free, 1);
        Workload contended = new Workload("sameName64", bench.redis(), shared, 3);
        Map<Workload, Scores> scores = Jmh.run(bench, SharedCycle.class, "sharing", lone, concurrent, contended);
        Scores one = lone.in(scores);
        Scores many = concurrent.in(scores);
        Scores same = contended.in(scores);
        ScenarioResult.Builder result = new ScenarioResult.Builder(this);
        free.forEach(sharing -> result.figure("uncontended, 1 in flight", "cycles/s", sharing.title(), one.of(sharing))
                .figure("uncontended, 64 in flight", "cycles/s", sharing.title(), many.of(sharing)));
        shared.forEach(
                sharing -> result.figure("one lock name, 64 in flight", "cycles/s", sharing.title(), same.of(sharing)));
        return result.value(Metric.PERMITS1_VS_LOCK, one.ratio(Sharing.PERMITS, Sharing.LOCK))
                .value(Metric.PERMITS64_VS_LOCK, many.ratio(Sharing.PERMITS, Sharing.LOCK))
                .value(Metric.PERMITS_WAITING_VS_REDISSON, same.ratio(Sharing.PERMITS, Sharing.REDISSON_PERMITS))
                .value(Metric.READERS_VS_REDISSON, same.ratio(Sharing.READERS, Sharing.REDISSON_READERS))
                .value(Metric.PERMITS_BYTES, bytesOfAHolder(bench.redis()))
                .build();
    }

    /** Returns the memory usage that Redis reports for the permits key, divided by the number of holders. */
    private static double bytesOfAHolder(String server) {
        try (RedisStats redis = new RedisStats(server);
                MeasuredLock client = Sharing.READERS.open(server)) {
            redis.flush();
            List<MeasuredLock.HeldLock> held = Objects.requireNonNull(Flux.range(0, HOLDERS)
                    .flatMap(i -> client.acquire("held"))
                    .collectList()
                    .block());
            double bytes = Objects.requireNonNull(redis.redis().memoryUsage("lock:{held}:permits"));
            Flux.fromIterable(held).flatMap(MeasuredLock.HeldLock::release).blockLast();
            return bytes / HOLDERS;
        }
    }
}
