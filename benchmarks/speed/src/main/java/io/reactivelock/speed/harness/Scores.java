package io.reactivelock.speed.harness;

import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.IntToDoubleFunction;
import java.util.stream.IntStream;
import tools.jackson.databind.JsonNode;

/** The JMH scores of one workload by subject and turn. Each result is the median of the rounds. */
public final class Scores {
    private final Map<Enum<?>, JsonNode> results;
    private final SpeedPlan plan;

    Scores(Map<Enum<?>, JsonNode> results, SpeedPlan plan) {
        this.results = results;
        this.plan = plan;
    }

    /** Returns a subject's operations per second. The median turn counts within a round. */
    public double of(Enum<?> subject) {
        return medianOfRounds(round -> Ratios.median(throughput(subject, round)));
    }

    /**
     * Returns a secondary metric. The mean counts within a round, because a clock for CPU time ticks only a few times
     * in a turn.
     *
     * @param subject the measured subject
     * @param metric the JMH name of the metric
     */
    public double of(Enum<?> subject, String metric) {
        return medianOfRounds(round -> mean(subject, metric, round));
    }

    /** Returns the ratio of two subjects' throughput. Each turn is compared with the same turn of the other subject. */
    public double ratio(Enum<?> subject, Enum<?> other) {
        return medianOfRounds(round -> Ratios.medianRatio(throughput(subject, round), throughput(other, round)));
    }

    /** Returns the ratio of two subjects' CPU time, client and server combined. */
    public double cpuRatio(Enum<?> subject, Enum<?> other) {
        return medianOfRounds(round -> Ratios.ratio(cpu(subject, round), cpu(other, round)));
    }

    private double medianOfRounds(IntToDoubleFunction ofRound) {
        return Ratios.median(
                IntStream.range(0, plan.rounds()).mapToDouble(ofRound).boxed().toList());
    }

    private double cpu(Enum<?> subject, int round) {
        return mean(subject, CpuProfiler.CLIENT, round) + mean(subject, CpuProfiler.SERVER, round);
    }

    private double mean(Enum<?> subject, String metric, int round) {
        return turns(subject, "/secondaryMetrics/" + metric, round).stream()
                .mapToDouble(Double::doubleValue)
                .average()
                .orElseThrow();
    }

    private List<Double> throughput(Enum<?> subject, int round) {
        return turns(subject, "/primaryMetric", round);
    }

    private List<Double> turns(Enum<?> subject, String metric, int round) {
        JsonNode all =
                Objects.requireNonNull(results.get(subject), subject.name()).at(metric + "/rawData/0");
        if (all.size() < plan.rounds() * plan.turns()) {
            throw new BenchmarkException("JMH did not report " + metric + " for each turn of " + subject + ".");
        }
        return IntStream.range(round * plan.turns(), (round + 1) * plan.turns())
                .mapToObj(turn -> all.get(turn).doubleValue())
                .toList();
    }
}
