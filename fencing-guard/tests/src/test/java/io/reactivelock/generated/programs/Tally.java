package io.reactivelock.generated.programs;

import java.util.EnumMap;
import java.util.Map;

/** The counts of a series of runs. */
final class Tally {
    private final Map<Fault, Integer> faults = new EnumMap<>(Fault.class);
    private int programs;
    private int failed;
    private int committed;
    private int stray;
    private int usurped;

    void add(Report report) {
        programs++;
        failed += report.faults().isEmpty() ? 0 : 1;
        committed += report.outcome() == Outcome.COMMITTED ? 1 : 0;
        stray += report.strayWrite() ? 1 : 0;
        usurped += report.usurped() ? 1 : 0;
        report.faults().forEach(fault -> faults.merge(fault, 1, Integer::sum));
    }

    int programs() {
        return programs;
    }

    int committed() {
        return committed;
    }

    int stray() {
        return stray;
    }

    @Override
    public String toString() {
        return "%d of %d programs fail; %d commit, %d try to write after their work, %d meet a usurper%s"
                .formatted(failed, programs, committed, stray, usurped, faults.isEmpty() ? "" : "; " + faults);
    }
}
