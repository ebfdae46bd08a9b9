package io.reactivelock.command;

import static org.assertj.core.api.Assertions.assertThat;

import io.reactivelock.command.Installation.Started;
import io.reactivelock.command.process.Posix;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.Assumptions;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Runs each script twice: {@code $L} is {@code flock FILE}, and then {@code rlock run NAME}. Each script has its own
 * session, and signals only its own processes.
 */
@EnabledOnOs(value = OS.LINUX, disabledReason = "flock is part of util-linux")
@DisplayName("The same scripts under flock and under rlock run")
@Tag("full")
class FlockTest {
    /** Counts its TERMs for a while after the first. The first argument sends the signal. */
    private static final String COUNTING_JOB = """
            trap 'echo TERM; got=1' TERM
            (trap 'echo TERM >child; exit' TERM; : >ready; until [ -e over ]; do sleep 0.1; done) 2>/dev/null &
            until [ -e ready ]; do sleep 0.1; done
            eval "$1"
            until [ -n "$got" ]; do sleep 0.1; done 2>/dev/null
            sleep 1; : >over; wait
            """;

    private static Installation installation;

    private final Path folder;

    FlockTest(@TempDir Path folder) {
        this.folder = folder;
    }

    @BeforeAll
    static void install(@TempDir Path home) throws IOException {
        for (String tool : List.of("flock", "bash")) {
            Assumptions.assumeTrue(
                    Stream.of("/usr/bin", "/bin").anyMatch(bin -> Files.isExecutable(Path.of(bin, tool))),
                    tool + " is not installed");
        }
        installation = new Installation(home);
    }

    @AfterAll
    static void endProcesses() {
        if (installation != null) {
            installation.close();
        }
    }

    /** Returns all output of the script, after the end of its job. */
    private String output(String wrapper, boolean inTerminal, String script, String job) throws IOException {
        Path own = Files.createTempDirectory(folder, "run");
        Files.writeString(own.resolve("job"), job);
        Files.writeString(own.resolve("script"), "exec >>out 2>&1 </dev/null; export GROUP=$$\n" + script);
        String start = inTerminal ? "script -qec 'exec bash script' /dev/null" : "setsid bash script";
        Started run = installation.start(
                Map.of("L", wrapper), List.of("sh", "-c", "cd \"$0\"; " + start + "; flock lock true", own.toString()));
        assertThat(run.code()).as(run.err()).isZero();
        return Files.readString(own.resolve("out")).replace(own.toString(), "FOLDER");
    }

    private static String rlock() {
        return installation.launcher + " run job:" + UUID.randomUUID();
    }

    private String sameOutput(boolean inTerminal, String script, String job) throws IOException {
        String expected = output("flock lock", inTerminal, script, job);
        assertThat(output(rlock(), inTerminal, script, job)).isEqualTo(expected);
        return expected;
    }

    @Test
    @DisplayName("have the same streams, descriptors, limits, variables and exit code")
    void passesTheSameEnvironmentAsFlock() throws IOException {
        String output = sameOutput(false, """
                ulimit -S -n 512; umask 027; trap '' PIPE HUP
                export JAVA_TOOL_OPTIONS=-XX:+UseG1GC JDK_JAVA_OPTIONS=--wrong _JAVA_OPTIONS=-Xms1g LC_ALL=
                export RLOCK_JAVA_HOME=$JAVA_HOME JAVA_HOME=/no/java ODD=$'a\\n"b\\' $c \\xff'
                printf 'one\\ntwo\\nthree\\n' >lines; exec 3<lines 4>written; read -r first <&3
                echo input | $L bash job <(echo substituted) 'a  b' ''; echo "exit $?"
                echo after >&4; cat - written <&3
                """, """
                cat - "$1"; shift; printf '[%s]\\n' "$@"; echo problem >&2
                read -r second <&3; echo "$second"; echo during >&4
                ulimit -a; umask; pwd; trap -p PIPE HUP
                echo "foreign descriptors: $(ls -l /proc/$$/fd | grep -c -e socket: -e '[.]jar' -e modules)"
                env -0 | grep -azv -e ^LOCK_ -e ^RLOCK_RUN_ -e ^L= -e ^GROUP= -e ^SHLVL= -e ^OLDPWD= | sort -z | cat -v
                exit 3
                """);

        assertThat(output)
                .contains("input\nsubstituted\n[a  b]\n[]\nproblem\ntwo\n", "512", "SIGPIPE", "-XX:+UseG1GC")
                .endsWith("exit 3\nthree\nduring\nafter\n");
    }

    @Test
    @Tag("nightly")
    @DisplayName("keep the lock for a compressor that outlives the job, and read nothing from a closed input")
    void keepsTheLockForAChildThatOutlivesTheJob() throws IOException {
        String output = sameOutput(false, """
                ulimit -S -n 512
                $L sh -c 'head -c 4 2>/dev/null; ulimit -S -n' <&-
                $L bash job; echo "exit $?"; flock lock true; gzip -dc archive | wc -l
                """, """
                seq 1000 | tee >(sleep 1; gzip >archive) >/dev/null
                """);

        assertThat(output).isEqualTo("512\nexit 0\n1000\n");
    }

    @ParameterizedTest
    @Tag("nightly")
    @CsvSource({"true", "false"})
    @DisplayName("stop the calling script at Ctrl-C")
    void stopsTheCallingScriptAtCtrlC(boolean inTerminal) throws IOException {
        String job = "echo migrating; kill -s INT -- -$GROUP; exec sleep 100";

        assertThat(sameOutput(inTerminal, "$L sh job; echo deployed", job)).isEqualTo("migrating\n");
    }

    @ParameterizedTest
    @Tag("nightly")
    @CsvSource(delimiter = '~', textBlock = """
            true  ~ kill -s TERM -- -$GROUP
            false ~ kill -s TERM -- -$GROUP
            false ~ kill -s TERM $PPID $! $(grep -ls "^PPid:.$PPID$" /proc/[0-9]*/status | cut -d/ -f3)
            """)
    @DisplayName("give one TERM to the job and its child, if it goes to the group or to each process of a service")
    void deliversTermOnceToEachProcess(boolean inTerminal, String kill) throws IOException {
        String script = "trap : TERM; { $L sh job '" + kill + "'; } 2>/dev/null; flock lock true; cat child";

        assertThat(sameOutput(inTerminal, script, COUNTING_JOB)).isEqualTo("TERM\nTERM\n");
    }

    @ParameterizedTest
    @Tag("nightly")
    @CsvSource(delimiter = '~', textBlock = """
            a missing program        ~ $L ./missing                         ~ 69  ~ 127
            TERM to the wrapper      ~ $L sh job                            ~ 143 ~ 5
            a variable such as `a.b` ~ env a.b=1 $L printenv a.b >/dev/null ~ 0   ~ 1
            """)
    @DisplayName("differ as the manual's table says")
    void differsFromFlockOnlyAsDocumented(String row, String command, String underFlock, String underRlock)
            throws IOException {
        String script = "{ " + command + "; } 2>/dev/null; printf $?";
        String job = "trap 'exit 5' TERM; kill $PPID; while [ ! -s out ]; do sleep 0.1; done";
        Assumptions.assumeTrue(
                !row.contains("a.b") || Path.of(Posix.SHELL).toRealPath().endsWith("dash"),
                "only dash drops such variables");

        assertThat(output("flock lock", false, script, job)).isEqualTo(underFlock);
        assertThat(output(rlock(), false, script, job)).isEqualTo(underRlock);
        assertThat(Files.readString(Path.of("../../docs/rlock.md"))).contains("| " + row + " |");
    }
}
