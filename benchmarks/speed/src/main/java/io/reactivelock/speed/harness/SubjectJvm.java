package io.reactivelock.speed.harness;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.BufferedReader;
import java.io.IOException;
import java.io.PrintStream;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import tools.jackson.databind.json.JsonMapper;

/** The JVM of one subject, which runs {@link SubjectProgram}. It is idle between its turns. */
final class SubjectJvm implements AutoCloseable {
    /** The heap is touched at the start, because the first use of each page would slow down many turns. */
    private static final List<String> FLAGS = List.of(
            "-Xms1g",
            "-Xmx1g",
            "-XX:+UseG1GC",
            "-XX:+AlwaysPreTouch",
            "-Djmh.ignoreLock=true",
            "-Djmh.blackhole.autoDetect=false");

    private final Process process;
    private final PrintStream input;
    private final BufferedReader output;
    private final Path log;

    SubjectJvm(List<JmhJob> jobs, Path log) throws IOException {
        List<String> command = new ArrayList<>();
        command.add(Path.of(System.getProperty("java.home"), "bin", "java").toString());
        command.addAll(FLAGS);
        command.addAll(List.of("-cp", System.getProperty("java.class.path"), SubjectProgram.class.getName()));
        this.process = new ProcessBuilder(command).redirectError(log.toFile()).start();
        this.input = new PrintStream(process.getOutputStream(), true, UTF_8);
        this.output = process.inputReader(UTF_8);
        this.log = log;
        input.println(JsonMapper.shared().writeValueAsString(jobs));
    }

    /**
     * Runs one iteration of a workload, and blocks until it has ended. The last one also writes the results. Skips the
     * other lines of the output, which come from the JVM or from a library.
     */
    void takeTurn(String workload) throws IOException {
        input.println(workload);
        for (String line = output.readLine(); line != null; line = output.readLine()) {
            if (line.equals(SubjectProgram.DONE)) {
                return;
            }
        }
        throw new BenchmarkException("JMH failed. See the log: " + log);
    }

    @Override
    public void close() {
        process.destroyForcibly().onExit().join();
    }
}
