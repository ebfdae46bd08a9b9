package io.reactivelock.network;

import java.util.Collection;
import java.util.HashMap;
import java.util.Map;

/**
 * The judgement of one job's attempts.
 *
 * @param total the periods with a run
 * @param secondAttempts the periods with a second run
 * @param beyondLimit the periods with more runs than {@link Jobs#ATTEMPTS}
 */
record Periods(long total, long secondAttempts, long beyondLimit) {

    /** A start of a job's work. The runs of one period are equal. */
    record Run(String counter, long period) {}

    /** Counts the periods of one service among the runs of all hosts. */
    static Periods of(Service job, Collection<Run> runs) {
        Map<Run, Integer> counts = new HashMap<>();
        for (Run run : runs) {
            if (run.counter().startsWith(job + "/")) {
                counts.merge(run, 1, Integer::sum);
            }
        }
        return new Periods(counts.size(), above(1, counts.values()), above(Jobs.ATTEMPTS, counts.values()));
    }

    private static long above(int limit, Collection<Integer> counts) {
        return counts.stream().filter(count -> count > limit).count();
    }
}
