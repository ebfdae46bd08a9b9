package io.reactivelock.quorum;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.concurrent.atomic.LongAdder;
import java.util.stream.LongStream;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Runs one history per seed. {@code -Dreactivelock.seeds=1000000} runs more of them. */
@Tag("nightly")
class QuorumSimulationTest {
    private static final long SEEDS = Long.getLong("reactivelock.seeds", 300);

    @Test
    @DisplayName("A1, B1, D1: with a minority of servers down, no two clients hold a lock at once, tokens "
            + "rise, and no vote remains")
    void noHistoryViolatesARule() {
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
    @DisplayName("B1, control: with clock steps and data loss, two clients have a valid lease at once")
    void grantsTwiceWithClockStepsAndDataLoss() {
        assertThat(LongStream.range(0, SEEDS)
                        .parallel()
                        .filter(seed -> new QuorumSimulation(seed, true).run().overlaps > 0)
                        .findAny())
                .isPresent();
    }
}
