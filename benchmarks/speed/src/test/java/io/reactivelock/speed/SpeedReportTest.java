package io.reactivelock.speed;

import static org.assertj.core.api.Assertions.assertThat;

import io.reactivelock.speed.harness.Metric;
import io.reactivelock.speed.harness.Scenario;
import io.reactivelock.speed.harness.ScenarioResult;
import io.reactivelock.speed.harness.SpeedPlan;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

class SpeedReportTest {
    private final SpeedReport report = new SpeedReport(
            SpeedPlan.QUICK,
            new Machine("", 2, 0.1),
            "Redis 0",
            SpeedRun.SCENARIOS.stream().map(SpeedReportTest::answered).toList(),
            List.of());

    @Test
    void writesAllKeysInOrderAsJson() {
        assertThat(report.json()).doesNotContain("\n");
        JsonNode json = JsonMapper.shared().readTree(report.json());
        assertThat(json.propertyNames())
                .containsExactlyElementsOf(
                        List.of(Metric.values()).stream().map(Metric::json).toList());
        assertThat(json.get("renew_late").asDouble()).isEqualTo(1.235);
    }

    @Test
    void showsGoalsAndADashForAMissingFigure() {
        assertThat(report.markdown())
                .contains("Run: quick. Redis 0. Java ")
                .contains("(`free1_vs_bare`) | at least 0.9 | 1.23 | yes |")
                .contains("(`cancel_leaks`) | at most 0 | 1.23 | **no** |")
                .contains("| Measurement | Unit | ours | theirs |")
                .contains("| slow | cycles/s | 1,235 | 2.50 |\n| fast | cycles/s | - | 7 |")
                .contains("A subject was left out.");
    }

    @Test
    void warnsOfABusyMachine() {
        assertThat(new Machine("", 2, 0.1)).asString().doesNotContain("busy");
        assertThat(new Machine("", 2, -1)).asString().doesNotContain("busy");
        assertThat(new Machine("", 2, 0.52)).asString().contains("busy", "52 %");
    }

    @Test
    void drawsAChartForEachUnit(@TempDir Path directory) {
        report.write(directory);

        assertThat(directory.resolve("results.md")).hasContent(report.markdown());
        assertThat(directory.resolve("ratios.json")).hasContent(report.json());
        assertThat(directory.resolve("free-cycle-cycles-s.svg")).content().contains("<svg");
        assertThat(directory.resolve("free-cycle-bytes.svg")).isNotEmptyFile();
    }

    static ScenarioResult answered(Scenario scenario) {
        ScenarioResult.Builder answer = new ScenarioResult.Builder(scenario)
                .figure("slow", "cycles/s", "ours", 1_234.6)
                .figure("slow", "cycles/s", "theirs", 2.5)
                .figure("fast", "cycles/s", "theirs", 7)
                .figure("memory", "bytes", "ours", 1)
                .note("A subject was left out.");
        scenario.metrics().forEach(metric -> answer.value(metric, 1.2346));
        return answer.build();
    }
}
