package io.reactivelock.summary;

import static java.util.stream.Collectors.counting;
import static java.util.stream.Collectors.groupingBy;

import io.reactivelock.summary.TestResult.Outcome;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.TreeMap;
import java.util.stream.Stream;

/** The results of one build, or of both steps of the gate. */
final class Summary {
    private static final int SHOWN = 20;
    private static final int SLOWEST = 10;
    private static final int LINES_OF_A_FAILURE = 6;
    private static final int LONGEST_LINE = 300;

    private static final String LEFT_OUT =
            "Left out: linters, slow tests, stores other than one Redis and one PostgreSQL,"
                    + " and tools. -Dfull adds them.";

    private record Entry(Report report, TestResult test) {}

    private final List<Report> reports;
    private final List<Entry> entries;

    Summary(List<Report> reports) {
        this.reports = reports;
        entries = reports.stream()
                .flatMap(report -> report.tests().stream().map(test -> new Entry(report, test)))
                .toList();
    }

    boolean isGreen() {
        return count(Outcome.PASSED) > 0 && count(Outcome.FAILED) == 0;
    }

    /**
     * Returns the classes that skipped a test or started the emulator, with the reason. The gate runs no test of the
     * default build again, so these would never meet their server.
     */
    List<String> missed() {
        return Stream.concat(
                        with(Outcome.SKIPPED)
                                .map(entry -> entry.test().type() + ": "
                                        + entry.test().reason()),
                        reports.stream()
                                .filter(Report::emulated)
                                .map(report -> report.type() + ": ran on an emulator of MongoDB"))
                .distinct()
                .toList();
    }

    private List<String> slowest() {
        if (reports.isEmpty()) {
            return List.of();
        }
        return Stream.concat(
                        Stream.of("", "Slowest classes:"),
                        reports.stream()
                                .sorted(Comparator.comparingDouble(Report::seconds)
                                        .reversed())
                                .limit(SLOWEST)
                                .map(report -> String.format(
                                        Locale.ROOT,
                                        "%6.0f s  %s  %s",
                                        report.seconds(),
                                        report.module(),
                                        simple(report.type()))))
                .toList();
    }

    /**
     * Returns the lines of the summary. Failures come last, before the counts.
     *
     * @param byDefault whether the build was the default one, which leaves out tests
     * @param problems failures outside of tests, such as a server that was not fetched
     */
    List<String> report(boolean byDefault, List<String> problems) {
        List<String> lines = new ArrayList<>(slowest());
        lines.add("");
        lines.addAll(gaps());
        if (byDefault) {
            lines.add(LEFT_OUT);
        }
        with(Outcome.FAILED).limit(SHOWN).flatMap(Summary::failure).forEach(lines::add);
        problems.forEach(problem -> lines.add("FAILED " + problem));
        // a red run never ends with "0 failed"
        long failed = count(Outcome.FAILED) > 0 ? count(Outcome.FAILED) : problems.size();
        lines.add(count(Outcome.PASSED) + " passed, " + failed + " failed, " + count(Outcome.SKIPPED) + " skipped");
        return lines;
    }

    private List<String> gaps() {
        List<String> lines = new ArrayList<>();
        with(Outcome.SKIPPED)
                .collect(groupingBy(entry -> entry.test().reason(), TreeMap::new, counting()))
                .forEach((reason, count) -> lines.add(String.format(Locale.ROOT, "%5d skipped: %s", count, reason)));
        emulated().forEach(module -> lines.add("      " + module + " ran on an emulator of MongoDB"));
        if (!lines.isEmpty()) {
            lines.add(
                    "docs/internals/contributing.md, \"Servers for tests\", has the command for each server. .ci/run fetches them, and runs their tests.");
            lines.add("");
        }
        return lines;
    }

    private static Stream<String> failure(Entry entry) {
        TestResult test = entry.test();
        return Stream.of(
                        Stream.of("FAILED " + simple(test.type()) + "." + test.name()),
                        test.reason()
                                .lines()
                                .filter(line -> !line.isBlank())
                                .limit(LINES_OF_A_FAILURE)
                                .map(line -> "  " + line.substring(0, Math.min(line.length(), LONGEST_LINE))),
                        Stream.of("  see " + entry.report().file(), ""))
                .flatMap(lines -> lines);
    }

    private Stream<String> emulated() {
        return reports.stream().filter(Report::emulated).map(Report::module).distinct();
    }

    private Stream<Entry> with(Outcome outcome) {
        return entries.stream().filter(entry -> entry.test().outcome() == outcome);
    }

    private long count(Outcome outcome) {
        return with(outcome).count();
    }

    private static String simple(String type) {
        return type.substring(type.lastIndexOf('.') + 1);
    }
}
