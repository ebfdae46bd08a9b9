package io.reactivelock.summary;

import static java.util.stream.Collectors.counting;
import static java.util.stream.Collectors.groupingBy;
import static java.util.stream.Collectors.toSet;

import io.reactivelock.summary.TestResult.Outcome;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Stream;

/** The results of one build, and of its retest. A retest replaces the earlier results of its classes. */
final class Summary {
    private static final int SHOWN = 20;
    private static final int LINES_OF_A_FAILURE = 6;
    private static final int LONGEST_LINE = 300;

    private record Entry(Report report, TestResult test) {
        /** A nested class that a test inherits has the name of its contract, and cannot be selected by that name. */
        String selector() {
            return test.type().startsWith(report.type() + "$") ? test.type() : report.type();
        }

        String key() {
            return report.module() + " " + selector();
        }
    }

    private final List<Report> reports;
    private final List<Entry> entries;

    Summary(List<Report> reports) {
        this.reports = reports;
        List<Entry> all = reports.stream()
                .flatMap(report -> report.tests().stream().map(test -> new Entry(report, test)))
                .toList();
        Set<String> retested = all.stream()
                .filter(entry -> entry.report().isRetest())
                .map(Entry::key)
                .collect(toSet());
        entries = all.stream()
                .filter(entry -> entry.report().isRetest()
                        || entry.test().outcome() == Outcome.FAILED
                        || !retested.contains(entry.key()))
                .toList();
    }

    boolean isGreen() {
        return count(Outcome.PASSED) > 0 && count(Outcome.FAILED) == 0;
    }

    /** Returns the module and the name of each class that skipped a test, ran on the emulator, or tests Redis. */
    List<String> retest() {
        Set<String> emulated = emulated().collect(toSet());
        return entries.stream()
                .filter(entry -> entry.test().outcome() == Outcome.SKIPPED
                        || emulated.contains(entry.report().module())
                        || entry.selector().toLowerCase(Locale.ROOT).contains("redis"))
                .map(Entry::key)
                .distinct()
                .toList();
    }

    List<String> slowest() {
        return Stream.concat(
                        Stream.of("", "Slowest classes:"),
                        reports.stream()
                                .sorted(Comparator.comparingDouble(Report::seconds)
                                        .reversed())
                                .limit(SHOWN)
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
     * @param problems failures outside of tests, such as a server that was not fetched
     */
    List<String> report(List<String> problems) {
        List<String> lines = new ArrayList<>(List.of(""));
        lines.addAll(gaps());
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
                    "CONTRIBUTING.md, \"Servers for tests\", has the command for each server. .ci/run fetches them, and runs their tests.");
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
        return entries.stream()
                .map(Entry::report)
                .filter(Report::emulated)
                .map(Report::module)
                .distinct();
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
