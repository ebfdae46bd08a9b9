package io.reactivelock.speed;

import static org.assertj.core.api.Assertions.assertThat;

import io.reactivelock.speed.harness.Scenario;
import io.reactivelock.speed.harness.ScenarioResult;
import io.reactivelock.speed.harness.SpeedPlan;
import io.reactivelock.speed.sale.RivalsScenario;
import io.reactivelock.speed.sale.SaleForm;
import io.reactivelock.speed.sale.SaleScenario;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests the script {@code publish}. It needs Python, which the normal build does not. */
@Tag("nightly")
class PublishTest {
    private static final Path README = Path.of("README.md");
    private static final Path FRONT_PAGE = Path.of("../../README.md");

    @TempDir
    private Path folder;

    @Test
    void replacesTheFiguresAndKeepsTheText() throws IOException {
        Path readme = Files.copy(README, folder.resolve("README.md"));
        Path run = Files.createDirectory(folder.resolve("run"));
        List<ScenarioResult> answers =
                SpeedRun.SCENARIOS.stream().map(SpeedReportTest::answered).toList();
        new SpeedReport(SpeedPlan.FULL, new Machine("", 2, 0), "Redis 8.8", answers, List.of()).writeFigures(run);

        ScriptRun publish = ScriptRun.of("publish", run, "--partial", "--readme", readme);

        assertThat(publish.exitCode()).as(publish.output()).isZero();
        assertThat(readme)
                .content(StandardCharsets.UTF_8)
                .contains("| Curator | 1.24 / 1.24 |\n", "| Redis 8.8 | 1 | not measured |", "## Run JMH")
                .doesNotContain("goal", "**1.24**");
        assertThat(folder.resolve("results/published/results.md"))
                .content(StandardCharsets.UTF_8)
                .contains("| Measurement | Result |\n|---|---|\n", "(`free1_vs_bare`) | 1.23 |\n")
                .doesNotContain("Goal");
        assertThat(folder.resolve("results/published/redis.svg")).content().startsWith("<svg");
    }

    @Test
    void publishesTheSaleAloneAndKeepsTheOtherResults() throws IOException {
        Path readme = Files.copy(README, folder.resolve("README.md"));
        Path published = Files.createDirectories(folder.resolve("results/published"));
        Files.writeString(published.resolve("ratios.json"), "{\"free1_vs_bare\": 2}");
        Files.writeString(published.resolve("redis.svg"), "earlier chart");
        Path run = Files.createDirectory(folder.resolve("run"));
        new SpeedReport(SpeedPlan.FULL, new Machine("", 2, 0), "Redis 8.8", List.of(sale()), List.of())
                .writeFigures(run);

        ScriptRun publish = ScriptRun.of("publish", run, "--only", "sale", "--readme", readme);

        assertThat(publish.exitCode()).as(publish.output()).isZero();
        String before = Files.readString(README);
        assertThat(readme)
                .content(StandardCharsets.UTF_8)
                .contains(
                        "| Vert.x, `lockAndWrite` | 1.50 (1.40 to 1.70) |",
                        "| 300 / 300 | 4 / 4 |",
                        "reached its limit")
                .endsWith(before.substring(before.indexOf("<!-- published: sale-delayed -->")));
        assertThat(Files.readString(readme))
                .containsIgnoringWhitespaces("`benchmarks/speed/run --starts 3 --warm-up 180 --turns 8` on commit");
        assertThat(published.resolve("sale.svg")).content().contains("JPA, Redisson", "2,000");
        assertThat(published.resolve("redis.svg")).hasContent("earlier chart");
        assertThat(published.resolve("ratios.json")).content().contains("free1_vs_bare", "sale_jpa_hot");
    }

    @Test
    void publishesOnlyTheFilesOfTheNamedTable() throws IOException {
        Path readme = Files.copy(README, folder.resolve("README.md"));
        Path front = Files.copy(FRONT_PAGE, folder.resolve("front.md"));
        Path published = Files.createDirectories(folder.resolve("results/published"));
        Files.writeString(published.resolve("ratios.json"), "{\"sale_jpa_hot\": 2}");
        Files.writeString(published.resolve("Sale-PostgreSQL.json"), "earlier");
        Path run = Files.createDirectory(folder.resolve("run"));
        Files.writeString(run.resolve("Sale-PostgreSQL.json"), "later");
        Files.writeString(run.resolve("Rivals-MariaDB.json"), "later");
        List<ScenarioResult> answers =
                List.of(sale(), rates(RivalsScenario.postgres(), 1.5), rates(RivalsScenario.mariaDb(), 1.6));
        new SpeedReport(SpeedPlan.FULL, new Machine("", 2, 0), "Redis 8.8", answers, List.of()).writeFigures(run);

        ScriptRun publish = ScriptRun.of("publish", run, "--only", "rivals", "--readme", readme, "--front-page", front);

        assertThat(publish.exitCode()).as(publish.output()).isZero();
        assertThat(readme)
                .content(StandardCharsets.UTF_8)
                .contains("| MariaDB, the starter's default | Spring Integration | 0.90 (0.80 to 1.60) |")
                .contains("| ShedLock, no fence | 1.60 (1.40 to 1.70) | 1.60 (1.40 to 1.70) | | 1.60 (1.40 to 1.70) |"
                        + " 300 | 300 | 300 |");
        assertThat(front)
                .content(StandardCharsets.UTF_8)
                .contains("| JDBC starter, MariaDB | Spring Integration | 0.90 | 0.85 | 0.90 |\n")
                .isEqualTo(Files.readString(FRONT_PAGE)
                        .replaceAll("(\\| Spring Integration \\|).*", "$1 0.90 | 0.85 | 0.90 |"));
        assertThat(published.toFile().list())
                .containsExactlyInAnyOrder(
                        "ratios.json",
                        "Sale-PostgreSQL.json",
                        "Rivals-MariaDB.json",
                        "results-rivals.md",
                        "results-rivals-mariadb.md");
        assertThat(published.resolve("Sale-PostgreSQL.json")).hasContent("earlier");
        assertThat(published.resolve("ratios.json")).content().contains("\"sale_jpa_hot\": 2,", "rivals_mariadb_jdbc");
        assertThat(published.resolve("results-rivals-mariadb.md"))
                .content(StandardCharsets.UTF_8)
                .contains("Run: full", "on MariaDB")
                .doesNotContain("on PostgreSQL");
    }

    @Test
    void publishesTheInstructionsForKnownAndNewNames() throws IOException {
        Path readme = Files.copy(README, folder.resolve("README.md"));
        Files.writeString(
                folder.resolve("instructions-sale-MySQL.json"),
                "{\"Reactor, Redisson\": 100400, \"Reactor, lockAndWrite\": 200600,"
                        + " \"Reactor, lockAndWrite, new names\": 1300000}");

        ScriptRun publish =
                ScriptRun.of("publish", folder, "--only", "mysql-instructions", "--partial", "--readme", readme);

        assertThat(publish.exitCode()).as(publish.output()).isZero();
        assertThat(readme).content(StandardCharsets.UTF_8).contains("`lockAndWrite` | 100 | 201 | 1,300 |");
    }

    private static ScenarioResult sale() {
        return rates(SaleScenario.direct(), 1.5);
    }

    private static ScenarioResult rates(Scenario scenario, double ratio) {
        ScenarioResult.Builder answer = new ScenarioResult.Builder(scenario);
        scenario.metrics().forEach(metric -> answer.value(metric, ratio));
        for (String load : List.of("1 in flight", "16 items", "16 on one item", "new names")) {
            List<Double> besideRival = List.of(0.8, load.equals("new names") ? 0.85 : 0.9, ratio);
            for (SaleForm form : SaleForm.values()) {
                answer.figure(load, "sales/s", form.title(), 2_000)
                        .figure(load + ", relative to Redisson", "ratio", form.title(), ratio)
                        .spread(
                                load + ", relative to its rival",
                                load + ", relative to its rival",
                                form.title(),
                                besideRival)
                        .figure(load + ", lowest start", "ratio", form.title(), 1.4)
                        .figure(load + ", highest start", "ratio", form.title(), 1.7)
                        .figure(load + ", context switches of the client", "switches", form.title(), 4);
                for (String process : List.of("the client", "the database", "Redis")) {
                    answer.figure(load + ", CPU time of " + process, "microseconds", form.title(), 300);
                }
            }
        }
        return answer.note("The warm-up reached its limit before the JIT compiler was quiet.")
                .build();
    }

    @Test
    void changesNothingIfAFigureIsMissing() throws IOException {
        Path readme = Files.copy(README, folder.resolve("README.md"));

        ScriptRun publish = ScriptRun.of("publish", folder, "--readme", readme);

        assertThat(publish.output()).contains("nothing was changed, because the results lack sale,", "free1_vs_bare");
        assertThat(publish.exitCode()).isOne();
        assertThat(readme).hasSameBinaryContentAs(README);
        assertThat(folder.resolve("results")).doesNotExist();
    }
}
