package io.reactivelock.record;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.concurrent.atomic.LongAdder;
import java.util.stream.LongStream;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Runs one history per seed. {@code -Dreactivelock.seeds=1000000} runs more of them. Each count that must be zero has a
 * control.
 */
@Tag("full")
class RecordSimulationTest {
    private static final long SEEDS = Long.getLong("reactivelock.seeds", 500);
    private static final long CONTROL_SEEDS = 50;
    /** Within the 2 % that each side's margin allows. */
    private static final double CLOCKS_APART = 0.015;

    @Test
    @DisplayName("A1, A3, B1, B16, C4, D1, F2: no history grants a lock twice, leaves it held, or loses it "
            + "with its holder")
    void noHistoryViolatesARule() {
        LongAdder grants = new LongAdder();
        LongAdder deaths = new LongAdder();
        List<String> broken = LongStream.range(0, SEEDS)
                .parallel()
                .mapToObj(seed -> {
                    RecordHistory history = new RecordHistory(seed, CLOCKS_APART, false).run();
                    grants.add(history.grants);
                    deaths.add(history.deaths);
                    return history.violations.isEmpty() ? "" : "seed " + seed + ": " + history.violations;
                })
                .filter(violations -> !violations.isEmpty())
                .toList();
        System.out.println(SEEDS + " histories of records: " + grants + " grants, " + deaths + " deaths");
        assertThat(broken).isEmpty();
        assertThat(grants.sum()).isGreaterThan(SEEDS * 5);
        assertThat(deaths.sum()).isGreaterThan(SEEDS / 10);
    }

    @Test
    @DisplayName("B1, control: two clients hold one lock if clocks differ by more, or if a renewal leaves the record "
            + "unchanged")
    void grantsTwiceWithLargeDriftOrUnchangedRecords() {
        assertThat(exclusionBroken(0.4, false)).isPositive();
        assertThat(exclusionBroken(CLOCKS_APART, true)).isPositive();
    }

    private static long exclusionBroken(double clocksApart, boolean careless) {
        return LongStream.range(0, CONTROL_SEEDS)
                .parallel()
                .filter(seed -> new RecordHistory(seed, clocksApart, careless)
                        .run().violations.stream().anyMatch(violation -> violation.startsWith("B1")))
                .count();
    }
}
