package io.reactivelock.speed.harness;

import java.util.List;
import java.util.Map;
import java.util.Objects;

/**
 * A benchmark method on one server, and the subjects that run it.
 *
 * @param method the benchmark method. Each workload needs its own, because it names the file with the results.
 * @param server the address for {@link Jmh#server()}
 * @param subjects the values of the JMH parameter that selects the subject
 * @param warmUps the length of each subject's warm-up, in multiples of {@link SpeedPlan#warmUp()}. The workloads of a
 *     subject share a JVM, so one long warm-up also serves the others.
 */
public record Workload(String method, String server, List<? extends Enum<?>> subjects, int warmUps) {
    /** Returns this workload's scores from the result of {@link Jmh#run}. */
    public Scores in(Map<Workload, Scores> measured) {
        return Objects.requireNonNull(measured.get(this), method);
    }
}
