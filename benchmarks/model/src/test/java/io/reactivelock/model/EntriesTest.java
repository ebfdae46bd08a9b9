package io.reactivelock.model;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Checks Entries.tla. The protocol as built breaks no rule, and each mistake breaks the rule that should catch it. */
@Timeout(value = 20, unit = TimeUnit.MINUTES)
@Tag("long")
class EntriesTest {
    private static final String AS_BUILT = "asBuilt";
    private static final String LIVENESS = "PROPERTY AdvanceEnds";
    private static final String SAFETY =
            "INVARIANTS NoStaleCommit ReadsMissNoCommit OnlyStaleSessionsEnd SwitchIsObeyed";
    private static final String ALL = SAFETY + "\n" + LIVENESS;
    private static final String NO_ERROR = "Model checking completed. No error has been found.";

    @ParameterizedTest
    @ValueSource(strings = {"postgresql", "mysql"})
    void theProtocolAsBuiltBreaksNoRule(String database) throws Exception {
        Tlc.Report report = check(database, AS_BUILT, "all", ALL);

        assertThat(report.output()).contains(NO_ERROR);
        assertThat(report.left()).as("unvisited states").isZero();
    }

    @ParameterizedTest(name = "{1} on {0}")
    @Tag("nightly")
    @CsvSource({"postgresql, forbidsEnding", "mysql, forbidsEnding", "postgresql, disablesTriggers"})
    void theDataStaysSafeWhateverTheAdministratorDoes(String database, String admin) throws Exception {
        Tlc.Report report = checkWith(admin, database, AS_BUILT, "safety", SAFETY);

        assertThat(report.output()).contains(NO_ERROR);
        assertThat(report.left()).as("unvisited states").isZero();
    }

    @ParameterizedTest(name = "{2} breaks {3} on {0}")
    @Tag("nightly")
    @CsvSource({
        "postgresql, forbidsEnding, switchIgnored, SwitchIsObeyed",
        "mysql, forbidsEnding, switchSkipsTheWait, NoStaleCommit",
        "postgresql, disablesTriggers, triggersUnverified, NoStaleCommit",
        "postgresql, disablesTriggers, noCheckAfterNewTriggers, NoStaleCommit"
    })
    void aMistakeShowsWhenTheAdministratorActs(String database, String admin, String mistake, String rule)
            throws Exception {
        Tlc.Report report = checkWith(admin, database, mistake, rule, "INVARIANT " + rule);

        assertThat(report.broken()).as(report.output()).contains(rule);
    }

    /** A model that takes no step would keep every rule. Only mistakes skip the entry, and no trigger changes here. */
    @ParameterizedTest
    @Tag("nightly")
    @CsvSource({"postgresql, LookAgain SkipEntry SwitchTriggers", "mysql, SkipEntry SwitchTriggers"})
    void everyStepIsTaken(String database, String idleActions) throws Exception {
        Tlc.Report report = check(database, AS_BUILT, "coverage", "", "-coverage", "1");

        assertThat(report.idleActions()).as(report.output()).containsExactly(idleActions.split(" ", -1));
    }

    @ParameterizedTest(name = "{1} breaks {2} on {0}")
    @Tag("nightly")
    @CsvSource({
        "postgresql, noEntry, NoStaleCommit",
        "postgresql, noEntry, ReadsMissNoCommit",
        "postgresql, tokenBeforeLock, NoStaleCommit",
        "postgresql, noProbe, NoStaleCommit",
        "postgresql, triggerDoesNotExclude, NoStaleCommit",
        "postgresql, siblingsLock, NoStaleCommit",
        "postgresql, noSessionEntry, NoStaleCommit",
        "postgresql, anyAdvanceEnds, OnlyStaleSessionsEnd",
        "mysql, noEntry, NoStaleCommit",
        "mysql, checkWithoutLock, NoStaleCommit",
        "mysql, noSecondLook, ReadsMissNoCommit",
        "mysql, noWaitForTheEnd, ReadsMissNoCommit",
        "mysql, raiseDoesNotExclude, NoStaleCommit",
        "mysql, siblingsLock, NoStaleCommit",
        "mysql, anyAdvanceEnds, OnlyStaleSessionsEnd"
    })
    void aMistakeBreaksItsRule(String database, String mistake, String rule) throws Exception {
        Tlc.Report report = check(database, mistake, rule, "INVARIANT " + rule);

        assertThat(report.broken()).as(report.output()).contains(rule);
    }

    @ParameterizedTest(name = "{1} on {0}")
    @Tag("nightly")
    @CsvSource({"postgresql, nobodyIsEnded", "mysql, nobodyIsEnded", "mysql, noLookWhileBlocked"})
    void aMistakeLetsAPausedHolderBlockTheNextOne(String database, String mistake) throws Exception {
        Tlc.Report report = check(database, mistake, "AdvanceEnds", LIVENESS);

        assertThat(report.output()).contains("Temporal properties were violated.");
    }

    private static Tlc.Report check(String database, String variant, String subject, String rules, String... options)
            throws IOException, InterruptedException {
        return checkWith("nothing", database, variant, subject, rules, options);
    }

    private static Tlc.Report checkWith(
            String admin, String database, String variant, String subject, String rules, String... options)
            throws IOException, InterruptedException {
        int tokens = Tlc.LONG ? 3 : 2;
        String constants = """
                CONSTANTS
                  Sessions = {s1, s2}
                  MaxToken = %d
                  Database = "%s"
                  Admin = "%s"
                  Variant = "%s"
                """.formatted(tokens, database, admin, variant);
        String name = String.join("-", "entries", database, admin, variant, subject);
        Tlc.Report report = Tlc.check(name, "Entries", constants + rules + "\n", options);
        System.out.printf("%s, %d tokens: %s%n", name, tokens, report);
        return report;
    }
}
