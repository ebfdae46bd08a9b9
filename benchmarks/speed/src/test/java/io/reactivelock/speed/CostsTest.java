package io.reactivelock.speed;

import static org.assertj.core.api.Assertions.assertThat;

import io.reactivelock.speed.harness.Metric;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import tools.jackson.databind.json.JsonMapper;

/** Tests the script {@code costs}. It needs Python, which the normal build does not. */
@Tag("nightly")
class CostsTest {
    private static final String BASELINE = "{\"bytes\": 1000, \"leaks\": 0, \"instructions-Redis-8.8/ours\": 200}";

    @TempDir
    private Path results;

    private Path baseline;

    @BeforeEach
    void writeBaseline() throws IOException {
        baseline = Files.writeString(results.resolve("baseline.json"), BASELINE);
    }

    @ParameterizedTest
    @CsvSource({
        "1000, 0, 200, 0, same",
        "1050, 0, 210, 0, +5.0 %",
        "500, 0, 200, 0, lower; record it",
        "1051, 0, 200, 1, baseline: bytes",
        "1000, 1, 200, 1, baseline: leaks",
        "1000, 0, 211, 1, baseline: instructions-Redis-8.8/ours",
        "NaN, 0, 200, 1, **missing**"
    })
    void failsOnGrowthAboveFivePercent(String bytes, int leaks, int instructions, int exitCode, String text)
            throws IOException {
        measure(bytes, leaks, instructions);

        ScriptRun check = costs("check");

        assertThat(check.output()).contains(text);
        assertThat(check.exitCode()).isEqualTo(exitCode);
    }

    @Test
    void neitherAcceptsNorRecordsAMissingFigure() throws IOException {
        Files.writeString(results.resolve("ratios.json"), "{\"bytes\": 1, \"leaks\": 0}");

        assertThat(costs("check").exitCode()).isOne();
        assertThat(costs("record").exitCode()).isOne();
        assertThat(baseline).hasContent(BASELINE);
    }

    @Test
    void rejectsTheEmptyOutputOfAFailedCount() throws IOException {
        measure("1000", 0, 200);
        Files.writeString(results.resolve("instructions-Redis-8.8.json"), "");

        assertThat(costs("check").exitCode()).isEqualTo(2);
    }

    @Test
    void acceptsARecordedRun() throws IOException {
        measure("2000", 0, 400);

        assertThat(costs("record").exitCode()).isZero();
        assertThat(costs("check").exitCode()).isZero();
        assertThat(baseline).content().contains("2000").doesNotContain("time");
    }

    @Test
    void recordsAndChecksSelectedFiguresAlone() throws IOException {
        Files.writeString(results.resolve("ratios.json"), "{\"bytes\": 2000, \"leaks\": 7}");

        assertThat(exitCodeForOnly("check", "bytes")).isOne();
        assertThat(exitCodeForOnly("record", "bytes")).isZero();
        assertThat(exitCodeForOnly("check", "bytes")).isZero();
        assertThat(exitCodeForOnly("check", "misspelt")).isEqualTo(2);
        assertThat(baseline).content().isEqualToIgnoringWhitespace(BASELINE.replace("1000", "2000"));
    }

    private int exitCodeForOnly(String command, String text) throws IOException {
        return ScriptRun.of("costs", command, results, "--baseline", baseline, "--only", text)
                .exitCode();
    }

    @Test
    void baselineHasOnlyKeysThatAreIndependentOfLoad() {
        assertThat(JsonMapper.shared().readTree(Path.of("costs.json")).propertyNames())
                .filteredOn(name -> !name.startsWith("instructions-"))
                .isNotEmpty()
                .isSubsetOf(Arrays.stream(Metric.values())
                        .filter(Metric::isSteady)
                        .map(Metric::json)
                        .toList());
    }

    private void measure(String bytes, int leaks, int instructions) throws IOException {
        Files.writeString(
                results.resolve("ratios.json"), "{\"bytes\": " + bytes + ", \"leaks\": " + leaks + ", \"time\": 9}");
        Files.writeString(
                results.resolve("instructions-Redis-8.8.json"), "a table\n{\"ours\": " + instructions + "}\n");
    }

    private ScriptRun costs(String command) throws IOException {
        return ScriptRun.of("costs", command, results, "--baseline", baseline);
    }
}
