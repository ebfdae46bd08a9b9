package io.reactivelock.summary;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.BufferedReader;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Instant;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.DisabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class SummaryAtExitTest {
    @TempDir
    private Path root;

    @Test
    void reportsNoInterruptionAfterAnExit() throws IOException {
        Process build = start();
        build.getOutputStream().close();

        assertThat(build.inputReader(UTF_8).lines()).containsExactly("started", "", "0 passed, 0 failed, 0 skipped");
    }

    @Test
    @DisabledOnOs(value = OS.WINDOWS, disabledReason = "Windows ends a process without its shutdown hooks")
    void reportsAnInterruptionAfterASignal() throws IOException {
        Process build = start();
        BufferedReader output = build.inputReader(UTF_8);
        assertThat(output.readLine()).isEqualTo("started");

        build.toHandle().destroy(); // Process.destroy would also close the streams

        assertThat(output.lines())
                .endsWith(
                        "FAILED to finish: the build was interrupted, and the counts are incomplete",
                        "0 passed, 1 failed, 0 skipped");
    }

    @ParameterizedTest
    @ValueSource(strings = {"-Dmaven.test.skip=true", "-DskipTests=true"})
    void printsNothingIfTestsAreSkipped(String option) throws IOException {
        Process build = start(option);
        build.getOutputStream().close();

        assertThat(build.inputReader(UTF_8).lines()).containsExactly("started");
    }

    private Process start(String... options) throws IOException {
        String java = Path.of(System.getProperty("java.home"), "bin", "java").toString();
        String classes = System.getProperty("java.class.path");
        ProcessBuilder build = new ProcessBuilder(java, "-cp", classes, Build.class.getName());
        build.command().addAll(List.of(classes, "report", root.toString(), Instant.EPOCH.toString()));
        build.command().addAll(1, List.of(options));
        return build.start();
    }

    /** A stand-in for Maven, which exits at the end of its input. */
    static final class Build {
        private Build() {}

        public static void main(String[] args) throws IOException {
            SummaryAtExit.main(args);
            System.out.println("started");
            System.exit(System.in.readAllBytes().length);
        }
    }
}
