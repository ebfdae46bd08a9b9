package io.reactivelock.speed;

import static org.assertj.core.api.Assertions.assertThat;

import io.reactivelock.speed.harness.QuestionResult;
import io.reactivelock.speed.harness.SpeedPlan;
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

    @TempDir
    private Path folder;

    @Test
    void aRunReplacesTheFiguresAndKeepsTheText() throws IOException {
        Path readme = Files.copy(README, folder.resolve("README.md"));
        Path run = Files.createDirectory(folder.resolve("run"));
        List<QuestionResult> answers =
                SpeedRun.QUESTIONS.stream().map(SpeedReportTest::answered).toList();
        new SpeedReport(SpeedPlan.FULL, new Machine("", 2, 0), "Redis 8.8", answers, List.of()).writeFigures(run);

        ScriptRun publish = ScriptRun.of("publish", run, "--partial", "--readme", readme);

        assertThat(publish.exitCode()).as(publish.output()).isZero();
        assertThat(readme)
                .content(StandardCharsets.UTF_8)
                .contains("| Curator | **1.24** / **1.24** |", "| Redis 8.8 | 1 | not measured |", "## Method");
        assertThat(folder.resolve("results/published/redis.svg")).content().startsWith("<svg");
    }

    @Test
    void resultsThatLackAFigureChangeNothing() throws IOException {
        Path readme = Files.copy(README, folder.resolve("README.md"));

        ScriptRun publish = ScriptRun.of("publish", folder, "--readme", readme);

        assertThat(publish.output()).contains("nothing was changed, because the results lack free1_vs_bare");
        assertThat(publish.exitCode()).isOne();
        assertThat(readme).hasSameBinaryContentAs(README);
        assertThat(folder.resolve("results")).doesNotExist();
    }
}
