package io.reactivelock.testservers;

import static org.assertj.core.api.Assertions.assertThat;

import io.reactivelock.testservers.internal.Jvm;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.DisabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

@DisabledOnOs(value = OS.WINDOWS, disabledReason = "the reaper is a POSIX shell")
@Tag("full")
class ReaperTest {
    private static final Duration PATIENCE = Duration.ofMinutes(2);

    @ParameterizedTest(name = "with its descendants: {0}")
    @ValueSource(booleans = {false, true})
    @DisplayName("A server and its child die with a JVM that is killed, and leave no directory")
    void endsTheServerOfAKilledJvm(boolean withDescendants) throws Exception {
        Process jvm = startUnwatched(ServerOwner.class);
        BufferedReader output = new BufferedReader(new InputStreamReader(jvm.getInputStream(), StandardCharsets.UTF_8));
        List<ProcessHandle> server = Stream.of(output.readLine(), output.readLine())
                .map(pid -> ProcessHandle.of(Long.parseLong(pid)).orElseThrow())
                .toList();
        Path directory = Path.of(output.readLine());
        assertThat(server).allMatch(ProcessHandle::isAlive);

        if (withDescendants) {
            jvm.descendants().forEach(ProcessHandle::destroyForcibly);
        }
        jvm.destroyForcibly().waitFor();

        await(() -> Files.notExists(directory));
        assertThat(server).allSatisfy(process -> assertThat(process.onExit()).succeedsWithin(PATIENCE));
    }

    @Test
    @DisplayName("A test's own process dies with a JVM that is killed, even if that process is stopped")
    void endsAStoppedProcessOfAKilledJvm() throws Exception {
        Process jvm = startUnwatched(ProcessOwner.class);
        long pid = Long.parseLong(jvm.inputReader(StandardCharsets.UTF_8).readLine());
        ProcessHandle process = ProcessHandle.of(pid).orElseThrow();

        jvm.destroyForcibly().waitFor();

        assertThat(process.onExit()).succeedsWithin(PATIENCE);
    }

    /** The watchdog of this JVM could hide a fault in the watchdog of the other one. */
    private static Process startUnwatched(Class<?> main) throws IOException {
        return Jvm.running(main)
                .command()
                .redirectError(ProcessBuilder.Redirect.INHERIT)
                .start();
    }

    @Test
    @DisplayName("Closing a server ends its children too")
    void endsTheChildrenOfAClosedServer(@TempDir Path parent) throws Exception {
        Path directory = Files.createDirectory(parent.resolve("server"));
        List<ProcessHandle> children;
        try (ServerProcess server =
                new ServerProcess(0, directory, List.of("sh", "-c", "sleep 600 & wait"), Map.of())) {
            ProcessHandle process = ProcessHandle.of(server.pid()).orElseThrow();
            await(() -> process.children().findAny().isPresent());
            children = process.children().toList();
        }

        assertThat(children)
                .singleElement()
                .satisfies(child -> assertThat(child.onExit()).succeedsWithin(PATIENCE));
    }

    private static void await(Callable<Boolean> condition) {
        Awaitility.await().atMost(PATIENCE).dontCatchUncaughtExceptions().until(condition);
    }

    @Test
    @DisplayName("A stopped server is ended too")
    void endsAStoppedServer(@TempDir Path parent) throws Exception {
        Path directory = Files.createDirectory(parent.resolve("server"));
        Process server = new ProcessBuilder("sleep", "600").start();
        new ProcessBuilder("kill", "-STOP", Long.toString(server.pid())).start().waitFor();

        Path pidFile = Files.writeString(directory.resolve("server.pid"), server.pid() + "\n");
        Reaper.of(pidFile, "TERM", directory).close();

        assertThat(server.waitFor(PATIENCE.toSeconds(), TimeUnit.SECONDS)).isTrue();
        assertThat(directory).doesNotExist();
    }

    /** Starts a process, stops it, and prints its id. Then waits to be killed. */
    static final class ProcessOwner {
        private ProcessOwner() {}

        public static void main(String[] arguments) throws IOException, InterruptedException {
            Process process = new ProcessBuilder("sleep", "600").start();
            Orphans.prevent(process.toHandle());
            new ProcessBuilder("kill", "-STOP", Long.toString(process.pid()))
                    .start()
                    .waitFor();
            System.out.println(process.pid());
            System.in.read();
        }
    }

    /**
     * Starts a server that is no descendant of the JVM, as PostgreSQL is. Prints the process ids of the server and of its
     * child, and the directory. Then waits to be killed.
     */
    static final class ServerOwner {
        private ServerOwner() {}

        public static void main(String[] arguments) throws IOException, InterruptedException {
            Path directory = Files.createTempDirectory("reaper-test-");
            String daemon = "sh -c 'sleep 600 & printf \"%s\\n\" $$ $! >pids; mv pids server.pid; wait' &"
                    + " until [ -e server.pid ]; do sleep 0.05; done";
            new ProcessBuilder("sh", "-c", daemon)
                    .directory(directory.toFile())
                    .start()
                    .waitFor();
            Path pidFile = directory.resolve("server.pid");
            Reaper.of(pidFile, "KILL", directory);
            Files.readAllLines(pidFile).forEach(System.out::println);
            System.out.println(directory);
            System.in.read();
        }
    }
}
