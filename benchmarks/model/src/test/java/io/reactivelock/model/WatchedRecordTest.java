package io.reactivelock.model;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Checks WatchedRecord.tla. The protocol as built breaks no rule, and each mistake breaks the rule that should catch
 * it.
 */
@Timeout(value = 20, unit = TimeUnit.MINUTES)
@Tag("nightly")
class WatchedRecordTest {
    private static final String ALL =
            "INVARIANTS OneHolder BelieverIsRecorded ReleasedStaysReleased OneHolderOfToken\n";

    @Test
    void theProtocolAsBuiltBreaksNoRule() throws Exception {
        Tlc.Report report = check("asBuilt", Tlc.LONG ? 3 : 2, ALL);

        assertThat(report.output()).contains("Model checking completed. No error has been found.");
        assertThat(report.left()).as("unvisited states").isZero();
    }

    @ParameterizedTest(name = "{0} breaks {1}")
    @CsvSource({
        "watchFromTheRequest, OneHolder",
        "watchOutlivesRenewal, OneHolder",
        "leaseFromTheAnswer, OneHolder",
        "versionIgnored, BelieverIsRecorded",
        "releaseLeavesOthers, ReleasedStaysReleased"
    })
    void aMistakeBreaksItsRule(String mistake, String rule) throws Exception {
        Tlc.Report report = check(mistake, 4, "INVARIANT " + rule + "\n");

        assertThat(report.broken()).as(report.output()).contains(rule);
    }

    private static Tlc.Report check(String variant, int time, String rules) throws IOException, InterruptedException {
        String constants = """
                CONSTANTS
                  Clients = {c1, c2}
                  None = None
                  Lease = 2
                  MaxTime = %d
                  MaxVersion = 3
                  Variant = "%s"
                """.formatted(time, variant);
        Tlc.Report report = Tlc.check("watched-" + variant, "WatchedRecord", Tlc.REDUCTIONS + constants + rules);
        System.out.printf("%-22s steps of time %d: %s%n", variant, time, report);
        return report;
    }
}
