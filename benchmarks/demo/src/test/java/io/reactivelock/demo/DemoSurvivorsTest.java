package io.reactivelock.demo;

import static io.reactivelock.Waiting.PATIENCE;
import static org.assertj.core.api.Assertions.assertThat;

import io.reactivelock.testservers.internal.Jvm;
import java.io.BufferedReader;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.regex.Pattern;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import reactor.core.publisher.Flux;
import reactor.test.StepVerifier;

@DisplayName("A killed demo leaves no process behind")
@Tag("nightly")
class DemoSurvivorsTest {
    private static final Pattern PORT = Pattern.compile("127\\.0\\.0\\.1:(\\d+)");

    static boolean isWorker(ProcessHandle process) {
        return process.info()
                .commandLine()
                .filter(line -> line.contains(DemoWorkerProcess.MARK))
                .isPresent();
    }

    @Test
    @DisplayName("SIGTERM while a worker is paused")
    void leavesNoProcessAfterSigterm() throws Exception {
        assertNothingSurvives(ProcessHandle::destroy);
    }

    @Test
    @DisplayName("SIGKILL while a worker is paused")
    void leavesNoProcessAfterSigkill() throws Exception {
        assertNothingSurvives(ProcessHandle::destroyForcibly);
    }

    private static void assertNothingSurvives(Consumer<ProcessHandle> end) throws Exception {
        Process demo = Jvm.running(Demo.class)
                .options("-XX:+UseSerialGC", "-XX:TieredStopAtLevel=1")
                .command()
                .redirectErrorStream(true)
                .start();
        try {
            List<Integer> ports = portsOnceAWorkerIsPaused(demo);
            List<ProcessHandle> family = demo.descendants().toList();
            assertThat(family).filteredOn(DemoSurvivorsTest::isWorker).hasSize(3);
            assertThat(ports).hasSize(2).allMatch(DemoSurvivorsTest::answers);

            end.accept(demo.toHandle());

            assertThat(demo.waitFor(2, TimeUnit.MINUTES)).isTrue();
            assertThat(family)
                    .allSatisfy(process -> assertThat(process.onExit())
                            .as("%s", process.info())
                            .succeedsWithin(2, TimeUnit.MINUTES));
            StepVerifier.create(Flux.fromIterable(ports)
                            .filter(DemoSurvivorsTest::answers)
                            .hasElements()
                            .filter(anyAnswers -> !anyAnswers)
                            .repeatWhenEmpty(again -> again.delayElements(Duration.ofMillis(50))))
                    .expectNext(false)
                    .expectComplete()
                    .verify(PATIENCE);
        } finally {
            demo.destroyForcibly();
        }
    }

    private static List<Integer> portsOnceAWorkerIsPaused(Process demo) throws IOException {
        StringBuilder output = new StringBuilder();
        List<Integer> ports = List.of();
        BufferedReader lines = demo.inputReader(StandardCharsets.UTF_8);
        for (String line = lines.readLine(); line != null; line = lines.readLine()) {
            output.append(line).append('\n');
            if (line.startsWith("Servers: ")) {
                ports = PORT.matcher(line)
                        .results()
                        .map(port -> Integer.valueOf(port.group(1)))
                        .toList();
            }
            if (line.contains("is paused")) {
                return ports;
            }
        }
        throw new AssertionError("the demo ended without a pause: " + output);
    }

    private static boolean answers(int port) {
        try (Socket socket = new Socket(InetAddress.getLoopbackAddress(), port)) {
            return socket.isConnected();
        } catch (IOException refused) {
            return false;
        }
    }
}
