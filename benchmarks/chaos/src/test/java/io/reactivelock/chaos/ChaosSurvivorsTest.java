package io.reactivelock.chaos;

import static io.reactivelock.Waiting.PATIENCE;
import static io.reactivelock.Waiting.polling;
import static org.assertj.core.api.Assertions.assertThat;

import io.reactivelock.testservers.internal.Jvm;
import java.io.IOException;
import java.lang.ProcessBuilder.Redirect;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@DisplayName("A run that is killed")
@Tag("nightly")
class ChaosSurvivorsTest {
    private static final int PROCESSES = 2;

    @Test
    @DisplayName("leaves no worker, stopped or not, and no server behind")
    void leavesNoWorkerAndNoServerBehind() throws Exception {
        Process run = Jvm.running(Chaos.class)
                .options("-Xmx256m", "-XX:+UseSerialGC", "-XX:TieredStopAtLevel=1")
                .arguments("--minutes=5", "--topology=standalone", "--processes=" + PROCESSES)
                .command()
                .redirectOutput(Redirect.DISCARD)
                .redirectError(Redirect.DISCARD)
                .start();
        List<ProcessHandle> started;
        try {
            List<ProcessHandle> workers = workersOf(run);
            send("STOP", workers.get(0));
            started = run.descendants().toList();
        } finally {
            run.destroyForcibly();
        }

        assertThat(started).hasSizeGreaterThan(PROCESSES);
        CompletableFuture.allOf(started.stream().map(ProcessHandle::onExit).toArray(CompletableFuture[]::new))
                .get(PATIENCE.toSeconds(), TimeUnit.SECONDS);
    }

    private static List<ProcessHandle> workersOf(Process run) {
        return polling()
                .pollInterval(Duration.ofMillis(100))
                .until(
                        () -> run.descendants()
                                .filter(ChaosSurvivorsTest::isWorker)
                                .toList(),
                        workers -> workers.size() == PROCESSES);
    }

    private static boolean isWorker(ProcessHandle process) {
        return process.info().commandLine().orElse("").contains(ChaosWorkerProcess.MARK);
    }

    private static void send(String signal, ProcessHandle process) throws IOException, InterruptedException {
        int exitCode = new ProcessBuilder("kill", "-" + signal, Long.toString(process.pid()))
                .start()
                .waitFor();
        assertThat(exitCode).isZero();
    }
}
