package io.reactivelock.quorum;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.concurrent.atomic.LongAdder;
import java.util.stream.LongStream;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Histories that differ in their seed. More of them with {@code -Dreactivelock.seeds=1000000}. */
@Tag("nightly")
class QuorumSimulationTest {
    private static final long SEEDS = Long.getLong("reactivelock.seeds", 300);

    @Test
    @DisplayName(
            "A1, B1, D1: with a minority of servers out, no two hold a lock at a time, tokens rise, and nothing stays behind")
    void keepsTheRules() {
        LongAdder grants = new LongAdder();
        LongAdder faults = new LongAdder();
        List<String> broken = LongStream.range(0, SEEDS)
                .parallel()
                .mapToObj(seed -> {
                    QuorumSimulation history = new QuorumSimulation(seed, false).run();
                    grants.add(history.grants);
                    faults.add(history.faults);
                    return history.violations.isEmpty() ? "" : "seed " + seed + ": " + history.violations;
                })
                .filter(text -> !text.isEmpty())
                .toList();
        System.out.println(SEEDS + " histories of a quorum: " + grants + " grants, " + faults + " faults");
        assertThat(broken).isEmpty();
        assertThat(grants.sum()).isGreaterThan(SEEDS * 5);
    }

    @Test
    @DisplayName("B1, control: where clocks are set, and servers lose their data, two believe to hold one lock")
    void grantsTwice() {
        assertThat(LongStream.range(0, SEEDS)
                        .parallel()
                        .filter(seed -> new QuorumSimulation(seed, true).run().overlaps > 0)
                        .findAny())
                .isPresent();
    }
}
