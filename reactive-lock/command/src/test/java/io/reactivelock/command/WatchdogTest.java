package io.reactivelock.command;

import static io.reactivelock.Waiting.PATIENCE;
import static io.reactivelock.Waiting.waitUntil;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIOException;

import io.reactivelock.command.process.Watchdog;
import java.io.IOException;
import java.lang.ProcessBuilder.Redirect;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.UUID;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

@EnabledOnOs(value = OS.LINUX, disabledReason = "the tests read /proc")
@DisplayName("The watchdog, when its tools fail")
@Tag("full")
class WatchdogTest {
    private static final Path SCRIPT = Path.of("src/main/resources/io/reactivelock/command/process/watchdog.sh");

    private final String id = UUID.randomUUID().toString().replace("-", "");
    private final Scene scene;
    private final Process program;

    WatchdogTest(@TempDir Path folder) throws IOException {
        scene = new Scene(folder);
        program = new ProcessBuilder("sh", "-c", "echo $$ >>pids; echo >>started; exec sleep 300")
                .directory(folder.toFile())
                .start();
        scene.awaitStart();
    }

    @AfterEach
    void endProgram() {
        program.destroyForcibly();
    }

    /** Runs the script after a shell function that replaces a tool, and lets it adopt the program. */
    private Process watchdog(String function) throws IOException {
        Process shell = new ProcessBuilder("sh", "-c", function + "\n" + Files.readString(SCRIPT), "watchdog", id)
                .directory(scene.folder.toFile())
                .redirectError(Redirect.DISCARD)
                .start();
        send(shell, "adopt " + program.pid());
        assertThat(shell.inputReader(UTF_8).readLine()).isEqualTo("ok");
        return shell;
    }

    private static void send(Process shell, String request) throws IOException {
        shell.outputWriter(UTF_8).append(request).append('\n').flush();
    }

    @Test
    @DisplayName("O8: kills the program if the shell exits early, as it does when it cannot fork")
    void killsTheProgramIfTheShellExitsEarly() throws IOException {
        Process shell = watchdog("sleep() { exit 2; }");

        send(shell, "resume");

        assertThat(program.onExit()).succeedsWithin(PATIENCE);
        assertThat(program.exitValue()).isEqualTo(137);
    }

    @Test
    @DisplayName("O8: stops the program before a search that blocks")
    void stopsTheProgramBeforeASearchThatBlocks() throws IOException {
        Process shell = watchdog("grep() { while [ -e block ]; do sleep 0.1; done; command grep \"$@\"; }");
        Path block = Files.createFile(scene.folder.resolve("block"));
        try {
            shell.getOutputStream().close();
            waitUntil(
                    "the stop",
                    () -> String.join("", scene.lines("/proc/" + program.pid() + "/stat"))
                            .contains(") T "));
        } finally {
            Files.delete(block);
        }
        assertThat(program.onExit()).succeedsWithin(PATIENCE);
    }

    @Test
    @DisplayName("is given up if it does not reply")
    void givesUpOnASilentWatchdog() throws IOException {
        try (Watchdog watchdog = new Watchdog(id, Duration.ofMillis(200))) {
            // The program never stops itself, so the request to resume it gets no reply.
            assertThatIOException()
                    .isThrownBy(() -> {
                        watchdog.adopt(program.pid());
                        watchdog.resume();
                    })
                    .withMessage("the watchdog did not reply within 200ms");
        }
    }
}
