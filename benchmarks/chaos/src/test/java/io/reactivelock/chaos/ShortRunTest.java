package io.reactivelock.chaos;

import static org.assertj.core.api.Assertions.assertThat;

import io.reactivelock.chaos.fault.ChaosTopology;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@DisplayName("A short run with real faults")
@Tag("nightly")
@Timeout(value = 15, unit = TimeUnit.MINUTES)
class ShortRunTest {
    @Test
    @DisplayName("B1, B5, D1, D3, E1, E2: no violation, and the controls take harm")
    void findsNoViolationAndHarmsTheControls() {
        assertCleanRun(ChaosTopology.STANDALONE);
    }

    /** Repeats the run for longer if a busy machine has left too little evidence. No run may find a violation. */
    static void assertCleanRun(ChaosTopology topology) {
        ChaosReport report = runWithoutViolation(topology, Duration.ofSeconds(20));
        for (int minutes = 1; minutes <= 4 && lacksEvidence(report); minutes *= 2) {
            report = runWithoutViolation(topology, Duration.ofMinutes(minutes));
        }

        assertThat(report.voidBecause()).isEmpty();
        assertThat(report.spans()).containsKeys(FaultProfile.CALM, FaultProfile.STORM);
        assertThat(report.staleAttempted()).isPositive();
        assertThat(report.cancels()).isPositive();
        assertThat(report.releases()).isPositive();
        assertThat(report.lossNoticedP99Millis()).isPositive();
    }

    private static boolean lacksEvidence(ChaosReport report) {
        return !report.voidBecause().isEmpty() || report.lossNoticedP99Millis() == 0;
    }

    private static ChaosReport runWithoutViolation(ChaosTopology topology, Duration length) {
        ChaosPlan plan = new ChaosPlan(length, 1, 3, List.of(topology), 0, 3);
        ChaosReport report = Objects.requireNonNull(
                new Campaign(plan, System.out::println).run().block());

        System.out.println(report.text());
        assertThat(report.violations()).isEmpty();
        assertThat(report.isClean()).isTrue();
        assertThat(report.unexpectedFailures()).isZero();
        return report;
    }
}
