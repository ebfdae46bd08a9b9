package io.reactivelock.model;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Checks OneCommit.tla. The protocol as built breaks no rule, and each design that saves a commit breaks one. */
@Timeout(value = 20, unit = TimeUnit.MINUTES)
@Tag("nightly")
class OneCommitTest {
    private static final String DATA = "NoLostUpdate NoStaleCommit";
    private static final String ALL = DATA + " ReadsMissNoCommit FenceRises ValidLeasePasses NoWaitForItself";

    /** A design that takes no step would keep every rule, so each row also names steps that it must take. */
    @ParameterizedTest(name = "{0} without [{1}] keeps {2}")
    @CsvSource({
        "asBuilt, '', " + ALL + ", Advance ArriveLate Crash",
        "insideOnce, '', " + DATA + " FenceRises, AdvanceInside NoticeLoss Crash",
        "unflushed, '', " + DATA + " NoWaitForItself, Advance ArriveLate Flush Crash",
        "sealed, '', " + DATA + " FenceRises NoWaitForItself, Inherit ArriveLate Crash",
        "sealed, lostGrant workAfterSeal, " + ALL + ", Inherit ArriveLate Crash"
    })
    void aDesignKeepsItsRules(String design, String absent, String rules, String steps) throws Exception {
        Tlc.Report report = check(design, absent, Tlc.LONG ? 3 : 2, rules, "-coverage", "1");

        assertThat(report.output()).contains("Model checking completed. No error has been found.");
        assertThat(report.left()).as("unvisited states").isZero();
        assertThat(report.idleActions())
                .doesNotContainAnyElementsOf(words(steps))
                .doesNotContain("Enter", "Write", "RollBackToSavepoint", "Commit", "RollBack", "Abort");
    }

    @ParameterizedTest(name = "{0} without [{1}] breaks {2}")
    @CsvSource({
        "inside, crash pooler, NoLostUpdate",
        "repaired, crash pooler, NoLostUpdate",
        "sessionLock, crash, NoLostUpdate",
        "insideOnce, crash pooler, ReadsMissNoCommit",
        "insideOnce, crash pooler, ValidLeasePasses",
        "insideOnce, crash pooler, NoWaitForItself",
        "innerUnchecked, crash pooler, NoLostUpdate",
        "unflushed, pooler, ReadsMissNoCommit",
        "unflushed, pooler, FenceRises",
        "sealed, crash pooler lostGrant, ValidLeasePasses",
        "sealed, crash pooler workAfterSeal, ReadsMissNoCommit"
    })
    void aDesignThatSavesACommitBreaksARule(String design, String absent, String rule) throws Exception {
        Tlc.Report report = check(design, absent, 2, rule);

        assertThat(report.broken()).as(report.output()).contains(rule);
    }

    private static Tlc.Report check(String design, String absent, int tokens, String rules, String... options)
            throws IOException, InterruptedException {
        String events = words(absent).stream().map(event -> '"' + event + '"').collect(Collectors.joining(", "));
        String constants = """
                CONSTANTS
                  MaxToken = %d
                  Design = "%s"
                  Absent = {%s}
                """.formatted(tokens, design, events);
        String checks = words(rules).stream()
                .map(rule -> (rule.equals("FenceRises") ? "PROPERTY " : "INVARIANT ") + rule + "\n")
                .collect(Collectors.joining());
        String subject = words(rules).size() == 1 ? rules : "kept";
        String name = String.join("-", words("one-commit " + design + " " + absent + " " + subject));
        Tlc.Report report = Tlc.check(name, "OneCommit", constants + checks, options);
        System.out.printf("%s, %d tokens: %s%n", name, tokens, report);
        return report;
    }

    private static List<String> words(String text) {
        return Stream.of(text.split(" ", -1)).filter(word -> !word.isEmpty()).toList();
    }
}
