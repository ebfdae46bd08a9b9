package io.reactivelock.demo;

import io.reactivelock.testservers.RedisServer;
import java.io.IOException;
import java.io.PrintStream;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.TimeUnit;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** Starts one cron job on two machines at once: without a lock, and then under {@code rlock run}. */
@Command(
        name = "demo cron",
        usageHelpAutoWidth = true,
        description = {
            "Starts the same job on two machines at once: without a lock, under rlock run, and under rlock run"
                    + " --no-wait --keep. Two processes stand in for the machines.",
            "Starts a temporary Redis server on a free port."
        })
final class CronDemo implements Callable<Integer> {
    private static final long PATIENCE_MINUTES = 2;

    /** $1 is the machine, and $2 is the log that both machines share. */
    private static final String JOB = """
            note() { echo "$2" >>"$3"; echo "  $(date +%T)  $1  $2${LOCK_TOKEN:+, with token $LOCK_TOKEN}"; }
            note "$1" starts "$2"; sleep 3; note "$1" ends "$2"
            """;

    private final PrintStream out;
    private final Resources resources;

    @Option(names = "--rlock", required = true, hidden = true)
    private String rlock = "";

    @Option(names = "--help", usageHelp = true, description = "show this help")
    @SuppressWarnings("unused") // picocli reads it
    private boolean help;

    private CronDemo(PrintStream out, Resources resources) {
        this.out = out;
        this.resources = resources;
    }

    public static void main(String[] args) {
        Demo.silenceLogs();
        System.exit(run(System.out, System.err, args));
    }

    private static int run(PrintStream out, PrintStream err, String... args) {
        try (Resources resources = Resources.closedWithJvm(err::println)) {
            return new CommandLine(new CronDemo(out, resources))
                    .setExecutionExceptionHandler((failure, line, parsed) -> {
                        err.println("demo: " + DemoFailures.sentence(failure));
                        return CommandLine.ExitCode.USAGE;
                    })
                    .execute(args);
        }
    }

    @Override
    public Integer call() throws IOException, InterruptedException {
        String store = resources.open(RedisServer::start).uri();
        out.println("Two machines start the same job at the same time. The job takes 3 s.");
        List<String> unlocked = round(store, "");
        List<String> waiting = round(store, "run job:report");
        List<String> once = round(store, "run --no-wait --busy-code 0 --keep 5m job:nightly");
        boolean asPromised = overlap(unlocked)
                && waiting.equals(List.of("starts", "ends", "starts", "ends"))
                && once.equals(List.of("starts", "ends"));
        out.println(
                asPromised ? "\nrlock kept the jobs apart. docs/rlock.md is its manual." : "\nThis result is wrong.");
        return asPromised ? 0 : 1;
    }

    /** Runs the job on both machines, and returns its log. */
    private List<String> round(String store, String words) throws IOException, InterruptedException {
        out.println(words.isEmpty() ? "\nWithout a lock:" : "\nrlock " + words + " JOB");
        Path log = Files.createTempFile("cron-demo", ".log");
        resources.open(() -> () -> Files.delete(log));
        for (Process machine : List.of(start("machine-a", store, words, log), start("machine-b", store, words, log))) {
            if (!machine.waitFor(PATIENCE_MINUTES, TimeUnit.MINUTES) || machine.exitValue() != 0) {
                throw new DemoException("A job failed or did not end; its messages are above.");
            }
        }
        List<String> events = Files.readAllLines(log);
        if (events.size() == 2) {
            out.println("  The job ran once; the other machine skipped it.");
        } else {
            out.println(overlap(events) ? "  The jobs overlapped." : "  The jobs ran one after the other.");
        }
        return events;
    }

    private static boolean overlap(List<String> events) {
        return events.indexOf("ends") > 1;
    }

    private Process start(String machine, String store, String words, Path log) {
        List<String> command = new ArrayList<>();
        if (!words.isEmpty()) {
            command.add(rlock);
            command.addAll(List.of(words.split(" ", -1)));
        }
        command.addAll(List.of("sh", "-c", JOB, "job", machine, log.toString()));
        ProcessBuilder builder = new ProcessBuilder(command).inheritIO();
        // The user's own settings could name a real guard.
        builder.environment().keySet().removeIf(name -> name.startsWith("RLOCK_") || name.startsWith("LOCK_"));
        builder.environment().put("RLOCK_STORE", store);
        builder.environment().put("RLOCK_CACHE", "off");
        try {
            Process process = builder.start();
            resources.open(() -> process::destroy);
            return process;
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
