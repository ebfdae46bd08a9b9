package io.reactivelock.mutations;

import java.io.IOException;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.stream.Collectors;

/** Seeds the bugs, and reports which of them the tests killed. */
final class Mutations {
    private static final PrintStream OUT = new PrintStream(System.out, true, StandardCharsets.UTF_8);

    private Mutations() {}

    /**
     * Arguments: the root of the project, and prefixes of bug ids. Without a prefix, all bugs run. With --table, none
     * runs.
     */
    public static void main(String[] args) throws IOException, InterruptedException, ExecutionException {
        Path root = Path.of(args[0]).toAbsolutePath();
        List<String> wanted = List.of(args).subList(1, args.length);
        List<SeededBug> all = SeededBug.all(root);
        if (wanted.equals(List.of("--table"))) {
            printTable(all);
            return;
        }
        List<SeededBug> bugs = all.stream()
                .filter(bug -> wanted.isEmpty() || wanted.stream().anyMatch(bug::hasPrefix))
                .toList();
        if (bugs.isEmpty()) {
            OUT.println("mutations: there is no bug whose id begins with one of " + wanted);
            System.exit(2);
        }
        long start = System.nanoTime();
        List<String> alive = run(new TestRunner(root), bugs);
        OUT.printf("%d bugs, %d killed, in %.0f s%n", bugs.size(), bugs.size() - alive.size(), seconds(start));
        if (!alive.isEmpty()) {
            OUT.println("not killed: " + alive);
            System.exit(1);
        }
    }

    /** Returns the ids of the bugs that were not killed. */
    private static List<String> run(TestRunner runner, List<SeededBug> bugs)
            throws IOException, InterruptedException, ExecutionException {
        Map<String, List<SeededBug>> byModule =
                bugs.stream().collect(Collectors.groupingBy(bug -> bug.test().module()));
        runner.build(byModule.keySet());
        ExecutorService workers =
                Executors.newFixedThreadPool(Runtime.getRuntime().availableProcessors());
        try {
            // The controls enter the queue first, so a bug never waits for a control that has no worker.
            Map<String, Future<Boolean>> controls = new HashMap<>();
            byModule.forEach((module, its) -> controls.put(module, workers.submit(() -> runner.passWithout(its))));
            Map<String, Future<Verdict>> verdicts = new LinkedHashMap<>();
            for (SeededBug bug : bugs) {
                Future<Boolean> control =
                        Objects.requireNonNull(controls.get(bug.test().module()));
                verdicts.put(bug.id(), workers.submit(() -> judge(runner, bug, control.get())));
            }
            return notKilled(verdicts);
        } finally {
            workers.shutdownNow();
        }
    }

    /** A test that fails without the bug proves nothing. If its module's control failed, the test runs again alone. */
    private static Verdict judge(TestRunner runner, SeededBug bug, boolean modulePassed)
            throws IOException, InterruptedException {
        long start = System.nanoTime();
        Verdict verdict = modulePassed || runner.passWithout(List.of(bug))
                ? runner.judge(bug)
                : new Verdict(Verdict.Outcome.NOT_JUDGED, "its test does not pass without the bug");
        OUT.printf("%-10s %-44s %5.1f s  %s%n", verdict.outcome(), bug.id(), seconds(start), verdict.summary());
        return verdict;
    }

    private static List<String> notKilled(Map<String, Future<Verdict>> verdicts)
            throws InterruptedException, ExecutionException {
        List<String> alive = new ArrayList<>();
        for (Map.Entry<String, Future<Verdict>> verdict : verdicts.entrySet()) {
            if (!verdict.getValue().get().isKill()) {
                alive.add(verdict.getKey());
            }
        }
        return alive;
    }

    private static void printTable(List<SeededBug> bugs) {
        OUT.println("| bug | rules | what is wrong | killed by |");
        OUT.println("|---|---|---|---|");
        for (SeededBug bug : bugs) {
            String rules = String.join(", ", bug.rules());
            String test = bug.test().shortName();
            OUT.printf("| %s | %s | %s | `%s` |%n", bug.id(), rules, bug.bug(), test);
        }
    }

    private static double seconds(long since) {
        return (System.nanoTime() - since) / 1e9;
    }
}
