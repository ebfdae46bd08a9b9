package io.reactivelock.network;

import io.reactivelock.testservers.internal.Jvm;
import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.concurrent.Callable;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Spec;

/** The command that starts a run. It starts itself again inside namespaces of its own. */
@Command(
        name = "run",
        sortOptions = false,
        usageHelpAutoWidth = true,
        description = "Runs applications on hosts in network namespaces, drops their packets, and checks that their"
                + " data stays correct and their work continues.",
        exitCodeListHeading = "%nExit code:%n",
        exitCodeList = {
            "0:no violation was found",
            "1:a violation was found, or the run broke down",
            "2:wrong options",
            "3:the run is void: it could not have found a violation",
            "4:the run is skipped, because this machine lacks something"
        })
final class NetworkChaos implements Callable<Integer> {

    static final int VOID = 3;
    static final int SKIPPED = 4;

    /** The property with the folder for the servers' data, which only the process inside the namespaces has. */
    private static final String HOME = "reactivelock.network.home";

    private static final int MOST_MINUTES = 24 * 60;
    private static final int LEAST_LEASE = 10;
    private static final int MOST_LEASE = 600;

    @Spec
    @SuppressWarnings("NullAway") // picocli sets it before the call
    private CommandSpec command;

    @Option(names = "--minutes", paramLabel = "N", required = true, description = "how long new faults begin")
    private int minutes;

    @Option(names = "--seed", paramLabel = "S", description = "seed of the order of the faults (random)")
    private long seed = new Random().nextInt(Integer.MAX_VALUE);

    @Option(names = "--lease", paramLabel = "SECONDS", defaultValue = "15", description = "the lease time (15)")
    private int lease;

    @Option(names = "--fault", paramLabel = "F", split = ",", description = "${COMPLETION-CANDIDATES} (all)")
    private List<Fault> faults = List.of(Fault.values());

    @Option(names = "--library", paramLabel = "DIR", description = "a built checkout whose jars the applications use")
    private @Nullable Path library;

    @Option(names = "--logs", paramLabel = "DIR", description = "the folder for the logs (a temporary one)")
    private @Nullable Path logs;

    @Option(names = "--help", usageHelp = true, description = "show this text")
    @SuppressWarnings("unused") // picocli reads it
    private boolean help;

    public static void main(String[] arguments) {
        System.exit(commandLine().execute(arguments));
    }

    static CommandLine commandLine() {
        return new CommandLine(new NetworkChaos()).setCaseInsensitiveEnumValuesAllowed(true);
    }

    @Override
    public Integer call() throws IOException {
        require(minutes >= 1 && minutes <= MOST_MINUTES, "--minutes is from 1 to " + MOST_MINUTES + ", not " + minutes);
        require(
                lease >= LEAST_LEASE && lease <= MOST_LEASE,
                "--lease is from " + LEAST_LEASE + " to " + MOST_LEASE + ", not " + lease);
        require(library == null || Files.isDirectory(library), "--library must be a folder, but was " + library);
        Optional<String> redis = program("redis-server", "REDIS");
        Optional<String> etcd = program("etcd", "ETCD");
        String home = System.getProperty(HOME);
        if (home != null) {
            return play(Path.of(home), redis.orElseThrow(), etcd.orElseThrow());
        }
        Optional<String> obstacle = redis.isPresent() && etcd.isPresent()
                ? Namespaces.obstacle()
                : Optional.of("it needs redis-server and etcd, which \".ci/fetch redis etcd\" provides");
        obstacle.ifPresent(reason -> command.commandLine()
                .getErr()
                .println("The faults with dropped packets are skipped: " + reason + ". They are " + faults + "."));
        return obstacle.isPresent() ? SKIPPED : startInside();
    }

    private void require(boolean isMet, String rule) {
        if (!isMet) {
            throw new ParameterException(command.commandLine(), rule + ".");
        }
    }

    private static Optional<String> program(String name, String id) {
        Stream<Path> onPath = Stream.of(System.getenv().getOrDefault("PATH", "").split(File.pathSeparator, -1))
                .map(folder -> Path.of(folder, name));
        return Stream.concat(
                        Stream.ofNullable(System.getenv("REACTIVELOCK_" + id + "_EXECUTABLE"))
                                .map(Path::of),
                        onPath)
                .filter(Files::isExecutable)
                .map(found -> found.toAbsolutePath().toString())
                .findFirst();
    }

    private int startInside() throws IOException {
        Path home = Files.createTempDirectory("benchmarks-network-");
        Jvm jvm = Jvm.running(NetworkChaos.class)
                .options("-XX:+UseSerialGC", "-XX:TieredStopAtLevel=1")
                .options("-XX:-UsePerfData") // its file is named after the process id, which repeats in each namespace
                .options("-Dorg.slf4j.simpleLogger.defaultLogLevel=warn", "-D" + HOME + "=" + home)
                .arguments(command.commandLine().getParseResult().originalArgs().toArray(String[]::new));
        Process inside = new ProcessBuilder(Namespaces.around(jvm.command().command()))
                .redirectErrorStream(true)
                .start();
        Thread stop = new Thread(inside::destroyForcibly);
        Runtime.getRuntime().addShutdownHook(stop);
        inside.inputReader().lines().forEach(command.commandLine().getOut()::println);
        int status = inside.onExit().join().exitValue();
        Runtime.getRuntime().removeShutdownHook(stop);
        Commands.run(List.of("rm", "-rf", home.toString()));
        return status;
    }

    private int play(Path home, String redis, String etcd) throws IOException {
        Path folder =
                logs == null ? Files.createTempDirectory("benchmarks-network-logs-") : Files.createDirectories(logs);
        Plan plan = new Plan(
                Duration.ofMinutes(minutes), seed, Duration.ofSeconds(lease), faults, classPath(), folder, redis, etcd);
        System.out.println("Seed " + seed + "; the logs are in " + folder);
        Campaign.Verdict verdict = new Campaign(plan, Lab.start(plan, home), System.out).run();
        if (!verdict.violations().isEmpty()) {
            return CommandLine.ExitCode.SOFTWARE;
        }
        return verdict.voidBecause().isEmpty() ? CommandLine.ExitCode.OK : VOID;
    }

    /** Replaces each jar by the one with its name in the other checkout, if there is one. */
    private String classPath() throws IOException {
        String own = System.getProperty("java.class.path");
        if (library == null) {
            return own;
        }
        Map<Path, Path> others = new HashMap<>();
        collectJars(library, others);
        require(!others.isEmpty(), "--library must be a checkout with built jars, but " + library + " has none");
        return Stream.of(own.split(File.pathSeparator, -1))
                .map(Path::of)
                .map(entry -> others.getOrDefault(entry.getFileName(), entry).toString())
                .collect(Collectors.joining(File.pathSeparator));
    }

    /** Visits the modules, and not the servers and libraries that their builds have fetched. */
    private static void collectJars(Path module, Map<Path, Path> jars) throws IOException {
        try (Stream<Path> entries = Files.list(module)) {
            for (Path entry : entries.toList()) {
                String name = entry.getFileName().toString();
                if (name.endsWith(".jar")) {
                    jars.put(entry.getFileName(), entry);
                } else if (Files.isDirectory(entry)
                        && !module.endsWith("target")
                        && !name.startsWith(".")
                        && !List.of("src", "benchmarks").contains(name)) {
                    collectJars(entry, jars);
                }
            }
        }
    }
}
