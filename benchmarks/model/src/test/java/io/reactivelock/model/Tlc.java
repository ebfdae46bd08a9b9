package io.reactivelock.model;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.MatchResult;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** One run of TLC over a module. Each run needs a separate JVM, because TLC keeps its state in static fields. */
final class Tlc {
    private static final Pattern END =
            Pattern.compile("(\\d+) states generated, (\\d+) distinct states found, (\\d+) states left on queue\\.");
    private static final Pattern DEPTH = Pattern.compile("The depth of the complete state graph search is (\\d+)\\.");
    private static final Pattern BROKEN = Pattern.compile("Error: (?:Invariant|Action property) (\\w+) is violated\\.");
    private static final Pattern IDLE_ACTION =
            Pattern.compile("<(\\w+) line \\d+, col \\d+ to line \\d+, col \\d+ of module \\w+>: \\d+:0\\R");

    /** Whether to use the large bounds ({@code -Dmodel.long=true}) instead of the bounds that fit into a build. */
    static final boolean LONG = Boolean.getBoolean("model.long");

    /** The lines of a configuration that merge equivalent states. A check of liveness is unsound with them. */
    static final String REDUCTIONS = "SYMMETRY Symmetry\nVIEW View\n";

    private Tlc() {}

    /**
     * The result of a run.
     *
     * @param generated the number of generated states, with repeats
     * @param distinct the number of distinct states
     * @param left the number of states with unvisited successors
     * @param depth the longest of the shortest paths to a state. A run that breaks a rule of liveness has none
     * @param broken the rule that does not hold, if any
     * @param idleActions the actions that were never taken, if coverage was on
     * @param time the duration of the run
     * @param output the output of TLC, with the steps that lead to the broken rule
     */
    record Report(
            long generated,
            long distinct,
            long left,
            Optional<String> depth,
            Optional<String> broken,
            Set<String> idleActions,
            Duration time,
            String output) {
        @Override
        public String toString() {
            return "%d states, %d of them distinct, depth %s, %d left, %.1f s"
                    .formatted(generated, distinct, depth.orElse("unknown"), left, time.toMillis() / 1e3);
        }
    }

    /**
     * Checks the rules until one is broken, or all states are visited.
     *
     * @param name the directory below target/tlc that keeps the configuration and the output
     * @param module the name of the specification
     * @param configuration the constants and the rules
     * @param options further options of TLC
     */
    static Report check(String name, String module, String configuration, String... options)
            throws IOException, InterruptedException {
        Path directory = Files.createDirectories(Path.of("target", "tlc", name));
        String specification = module + ".tla";
        Files.writeString(
                directory.resolve(module + ".cfg"), "SPECIFICATION Spec\nCHECK_DEADLOCK FALSE\n" + configuration);
        Files.writeString(directory.resolve(specification), Files.readString(Path.of(specification)));
        Path output = directory.resolve("output.txt");
        long start = System.nanoTime();
        Process process = new ProcessBuilder(command(specification, options))
                .directory(directory.toFile())
                .redirectErrorStream(true)
                .redirectOutput(output.toFile())
                .start();
        try {
            process.waitFor();
        } finally {
            process.destroyForcibly();
        }
        return report(Files.readString(output), Duration.ofNanos(System.nanoTime() - start));
    }

    private static List<String> command(String specification, String... options) {
        List<String> command = new ArrayList<>(List.of(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "-XX:+UseSerialGC",
                // most runs end before the optimising compiler pays off
                "-XX:TieredStopAtLevel=" + (LONG ? 4 : 1),
                "-Xmx1g",
                // TLC unpacks its modules here; runs that share a directory read each other's partial files
                "-Djava.io.tmpdir=.",
                "-cp",
                System.getProperty("java.class.path"),
                "tlc2.TLC",
                "-workers",
                "auto",
                "-metadir",
                "states",
                specification));
        command.addAll(command.size() - 1, List.of(options));
        return command;
    }

    private static Report report(String output, Duration time) {
        MatchResult end =
                last(END, output).orElseThrow(() -> new IllegalStateException("TLC did not finish:\n" + output));
        Set<String> idle = new TreeSet<>();
        Matcher idleAction = IDLE_ACTION.matcher(output);
        while (idleAction.find()) {
            idle.add(idleAction.group(1));
        }
        return new Report(
                Long.parseLong(end.group(1)),
                Long.parseLong(end.group(2)),
                Long.parseLong(end.group(3)),
                last(DEPTH, output).map(match -> match.group(1)),
                last(BROKEN, output).map(match -> match.group(1)),
                idle,
                time,
                output);
    }

    private static Optional<MatchResult> last(Pattern pattern, String output) {
        return pattern.matcher(output).results().reduce((earlier, later) -> later);
    }
}
