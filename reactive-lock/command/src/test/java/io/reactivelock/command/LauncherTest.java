package io.reactivelock.command;

import static io.reactivelock.Waiting.PATIENCE;
import static io.reactivelock.Waiting.waitUntil;
import static io.reactivelock.command.Scene.OBEDIENT;
import static io.reactivelock.command.Scene.STUBBORN;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.reactivelock.Lease;
import io.reactivelock.command.Installation.Started;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

@EnabledOnOs(value = OS.LINUX, disabledReason = "only Linux lets rlock find every process")
@DisplayName("rlock as a process, started by its launcher")
@Tag("nightly")
class LauncherTest {
    /** Only its session shows that this orphan belongs to the program. */
    private static final String BARE_ORPHAN = "(env -i sleep 300 & echo $! >>pids)\n";

    @AutoClose
    private static Installation installation;

    @AutoClose
    private final Scene scene;

    LauncherTest(@TempDir Path folder) {
        scene = new Scene(folder);
    }

    @BeforeAll
    static void install(@TempDir Path home) throws IOException {
        installation = new Installation(home);
    }

    private static void type(Started started, String text) throws IOException {
        OutputStream input = started.process().getOutputStream();
        input.write(text.getBytes(UTF_8));
        input.flush();
    }

    @ParameterizedTest
    @ValueSource(strings = {"1.8.0_452", "17.0.15", "24"})
    @DisplayName("names an old Java instead of starting it")
    void rejectsAnOldJava(String version) throws IOException {
        Path java = Files.createDirectories(scene.folder.resolve("old/bin")).resolve("java");
        Files.copy(installation.launcher, java, StandardCopyOption.COPY_ATTRIBUTES); // any executable file
        Files.writeString(scene.folder.resolve("old/release"), "JAVA_VERSION=\"" + version + "\"\n");

        Started rlock = installation.start(
                Map.of("JAVA_HOME", scene.folder.resolve("old").toString()),
                List.of(installation.launcher.toString(), "--help"));

        assertThat(rlock.code()).isEqualTo(70);
        assertThat(rlock.err()).contains(version, "set RLOCK_JAVA_HOME to Java 25 or newer");
    }

    @Test
    @DisplayName("passes arguments, streams and the locale on unchanged, through links and with cron's variables")
    void passesArgumentsStreamsAndLocaleUnchanged() throws IOException {
        Files.createSymbolicLink(installation.home.resolve("absolute link"), installation.launcher);
        Path link = Files.createSymbolicLink(installation.home.resolve("relative link"), Path.of("absolute link"));
        Path job = Files.writeString(scene.folder.resolve("job"), """
                exec "$1" run "$2 ü" sh -c '
                  read -r line; printf "[%s]" "$LOCK_NAME" "${LC_ALL-unset}" "$line" "$@"; echo problem >&2; exit 3
                ' sh 'a  b' '' -n --help -- '*' '$HOME' @file größe
                """);

        Started rlock = installation.start(Map.of(), List.of("sh", job.toString(), link.toString(), scene.name));
        type(rlock, "input\n");

        assertThat(rlock.code()).as(rlock.err()).isEqualTo(3);
        assertThat(rlock.out())
                .isEqualTo("[" + scene.name + " ü][unset][input][a  b][][-n][--help][--][*][$HOME][@file][größe]");
        assertThat(rlock.err()).isEqualTo("problem\n");
    }

    @Test
    @DisplayName("logs a revocation with its reason")
    void logsRevocation() throws IOException {
        scene.take();

        Started rlock = installation.rlock(List.of("revoke", "--yes", "--now", "--reason", "it hangs", scene.name));

        assertThat(rlock.code()).as(rlock.err()).isZero();
        assertThat(rlock.err())
                .containsPattern("(?m)^rlock: warning: lock '" + scene.name + "': .* revokes token .*: it hangs$");
    }

    @ParameterizedTest
    @ValueSource(strings = {"", "3</dev/null"})
    @DisplayName("O8: leaves no process after kill -9, while the lock is still taken; also with a further descriptor")
    void leavesNoProcessAfterAKill(String descriptor) throws IOException {
        List<String> command = Stream.concat(
                        Stream.of("sh", "-c", "exec \"$0\" \"$@\" " + descriptor, installation.launcher.toString()),
                        scene.run(BARE_ORPHAN + STUBBORN, "--lease", "10m").stream())
                .toList();
        Started rlock = installation.start(Map.of(), command);
        scene.awaitStart();
        assertThat(scene.survivors()).hasSize(6);

        rlock.signal("KILL");

        waitUntil("the end of all processes", () -> scene.survivors().isEmpty());
        assertThat(scene.isHeld()).isTrue();
    }

    @Test
    @DisplayName("O8: leaves no process when the lease of a stopped rlock ends")
    void leavesNoProcessWhenTheLeaseEndsDuringAStop() throws IOException {
        Started rlock = installation.rlock(scene.run(BARE_ORPHAN + STUBBORN, "--lease", "10s"));
        scene.awaitStart();
        CompletableFuture<List<String>> survivors = scene.survivorsAtNextGrant();

        rlock.signal("STOP");

        assertThat(survivors.join()).isEmpty();
        rlock.signal("CONT");
        assertThat(rlock.code()).as(rlock.err()).isEqualTo(76);
    }

    @ParameterizedTest
    @ValueSource(strings = {"TERM", "INT", "HUP", "USR1", "USR2"})
    @DisplayName("passes a signal to the program, and keeps the lock until the program exits")
    void passesSignalOn(String signal) throws IOException {
        Started rlock = installation.rlock(scene.run("trap 'echo >>got' " + signal + "; " + OBEDIENT + "; exit 7"));
        scene.awaitStart();

        rlock.signal(signal);

        scene.awaitLines("got", 1);
        assertThat(scene.isHeld()).isTrue();
        scene.stop();
        assertThat(rlock.code()).isEqualTo(7);
        assertThat(scene.lines("got")).hasSize(1);
        assertThat(scene.isHeld()).isFalse();
    }

    @ParameterizedTest
    @CsvSource({"TERM, 143", "INT, 130", "HUP, 129", "USR1, 138", "USR2, 140"})
    @DisplayName("leaves the queue on a signal, and starts nothing")
    void leavesTheQueueOnASignal(String signal, int code) throws IOException {
        Lease lease = scene.take();
        Started rlock = installation.rlock(scene.run("echo >started"));
        scene.awaitWaiters(1);

        rlock.signal(signal);

        assertThat(rlock.code()).as(rlock.err()).isEqualTo(code);
        lease.release().block(PATIENCE);
        assertThat(scene.isHeld()).isFalse();
        assertThat(scene.lines("started")).isEmpty();
    }

    @Test
    @DisplayName("answers QUIT with a thread dump on the error stream, and goes on waiting or running")
    void dumpsThreadsOnQuit() throws IOException {
        Lease lease = scene.take();
        Started rlock = installation.rlock(scene.run("trap 'echo >>got' QUIT; " + OBEDIENT));
        scene.awaitWaiters(1);
        rlock.signal("QUIT");
        waitUntil("a dump", () -> rlock.err().contains("Inbox.await"));
        lease.release().block(PATIENCE);
        scene.awaitStart();

        rlock.signal("QUIT");

        waitUntil("a second dump", () -> rlock.err().contains("SupervisedRun.watch"));
        scene.stop();
        assertThat(rlock.code()).isZero();
        assertThat(rlock.out()).isEmpty();
        assertThat(scene.lines("got")).isEmpty();
    }

    @ParameterizedTest
    @CsvSource({"/no/such/program, 127", "/etc/passwd, 126"})
    @DisplayName("has the shell's exit codes for a program that cannot start")
    void returnsTheShellsCodeIfTheProgramCannotStart(String program, int code) throws IOException {
        Started rlock = installation.rlock(List.of("run", scene.name, program));

        assertThat(rlock.code()).isEqualTo(code);
        assertThat(rlock.err()).startsWith("rlock: ").contains(program);
        assertThat(scene.isHeld()).isFalse();
    }

    /** Starts an interactive shell in a terminal, and types a call of the script. */
    private Started inTerminal(String script, String options) throws IOException {
        Files.writeString(scene.folder.resolve("job"), script);
        Started shell = installation.start(Map.of(), List.of("script", "-qec", "sh -i", "/dev/null"));
        type(
                shell,
                "cd " + scene.folder + "; '" + installation.launcher + "' run " + options + " " + scene.name
                        + " sh job\n");
        scene.awaitStart();
        return shell;
    }

    @Test
    @DisplayName("leaves the terminal to the program, which gets Ctrl-C once")
    void leavesTheTerminalToTheProgram() throws IOException {
        Started shell = inTerminal(
                "trap 'echo >>got' INT; echo >>started; read -r line </dev/tty; echo $line >read; " + OBEDIENT
                        + "; sleep 1; exit 7",
                "");
        type(shell, "secret\n");
        scene.awaitLines("started", 2);

        type(shell, "\3");

        scene.awaitLines("got", 1);
        scene.stop();
        type(shell, "exit $?\n");
        assertThat(shell.code()).as(shell.out()).isEqualTo(7);
        assertThat(scene.lines("read")).containsExactly("secret");
        assertThat(scene.lines("got")).hasSize(1);
    }

    @Test
    @DisplayName("O8: leaves no process when the lease ends after Ctrl-Z")
    void leavesNoProcessWhenTheLeaseEndsAfterCtrlZ() throws IOException {
        Started shell = inTerminal(STUBBORN, "--lease 10s");
        CompletableFuture<List<String>> survivors = scene.survivorsAtNextGrant();

        type(shell, "\32");

        assertThat(survivors.join()).isEmpty();
        type(shell, "fg; exit $?\n");
        assertThat(shell.code()).as(shell.out()).isEqualTo(76);
    }

    @Test
    @DisplayName("builds one class archive from concurrent first calls, and loads its classes from it")
    void buildsOneClassArchiveFromConcurrentCalls() throws IOException {
        Map<String, String> home = Map.of("HOME", scene.folder.toString(), "RLOCK_CACHE", "");
        List<String> call = List.of(installation.launcher.toString(), "run", scene.name, "true");
        Path cache = scene.folder.resolve(".cache/rlock");
        assertThat(installation
                        .start(home, List.of(call.get(0), "run", "--help"))
                        .code())
                .isZero();
        assertThat(cache).isEmptyDirectory();

        for (Started first : List.of(installation.start(home, call), installation.start(home, call))) {
            assertThat(first.code()).isZero();
            assertThat(first.out() + first.err()).isEmpty();
        }

        try (Stream<Path> files = Files.list(cache)) {
            assertThat(files.map(Path::toString)).singleElement().asString().endsWith(".jsa");
        }
        Started later = installation.start(
                Map.of("RLOCK_CACHE", cache.toString(), "RLOCK_JAVA_OPTIONS", "-Xlog:class+load"), call);
        assertThat(later.code()).isZero();
        assertThat(later.out() + later.err())
                .contains("io.reactivelock.command.SupervisedRun source: shared objects file");
    }

    @Test
    @DisplayName("works without a writable cache")
    void worksWithoutAWritableCache() throws IOException {
        Path file = Files.createFile(scene.folder.resolve("file"));

        Started rlock = installation.start(
                Map.of("RLOCK_CACHE", file.resolve("cache").toString()),
                List.of(installation.launcher.toString(), "run", scene.name, "true"));

        assertThat(rlock.code()).isZero();
        assertThat(rlock.out() + rlock.err()).isEmpty();
    }
}
