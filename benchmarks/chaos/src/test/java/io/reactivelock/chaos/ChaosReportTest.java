package io.reactivelock.chaos;

import static org.assertj.core.api.Assertions.assertThat;

import io.reactivelock.chaos.fault.ChaosTopology;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Test;

class ChaosReportTest {
    private final ChaosTally tally = new ChaosTally();

    @Test
    void isVoidUntilAFormHasMetATakeoverAndCommittedACall() {
        Form form = Form.MUTINY_LOCK_AND_WRITE;
        assertThat(report().voidBecause()).contains("the form MUTINY_LOCK_AND_WRITE met no takeover");

        tally.addEntry(new HistoryEntry.TakenOver(form), FaultProfile.CALM);
        assertThat(report().voidBecause()).contains("no call of the form MUTINY_LOCK_AND_WRITE was acknowledged");

        tally.addEntry(new HistoryEntry.Called(form), FaultProfile.CALM);
        tally.addEntry(new HistoryEntry.Called(form), FaultProfile.CALM);
        assertThat(report().voidBecause()).isNotEmpty().noneMatch(reason -> reason.contains(form.name()));
        assertThat(report().text()).containsPattern("lockAndWrite, Mutiny +2 +1 +0");
        assertThat(report().json())
                .contains("\"MUTINY_LOCK_AND_WRITE\":{\"operations\":2,\"takeovers\":1,\"lostUpdates\":0}");
    }

    @Test
    void isVoidUntilATakeoverHasHarmedTheControl() {
        String reason = "the control LOCK_ALONE took no harm";
        tally.addEntry(new HistoryEntry.TakenOver(Form.LOCK_ALONE), FaultProfile.CALM);
        assertThat(report().voidBecause()).contains(reason);

        SpanChecker checker = new SpanChecker(Set.of(), violation -> tally.broken(violation, "here"));
        checker.addEntry(new HistoryEntry.Acknowledged(2, 0));
        checker.logged(
                new LoggedWrite(WriteProtection.UNGUARDED.resource(1, 0), 2, 0, Table.NO_TOKEN, "LOCK_ALONE", 2, 0));
        checker.end();
        tally.checked(checker, FaultProfile.CALM);

        assertThat(report().voidBecause()).doesNotContain(reason);
        assertThat(report().isClean()).isTrue();
    }

    @Test
    void isVoidUntilAFailedJobWasRepeatedAndItsControlHasExceededTheLimit() {
        checkPeriod(Job.FAILING, 1);
        checkPeriod(Job.CONTROL, Job.ATTEMPTS);
        assertThat(report().voidBecause())
                .contains("no period of the writing job was checked")
                .contains("the failing job was never repeated")
                .contains("the control job never exceeded the limit");

        checkPeriod(Job.WRITING, 1);
        checkPeriod(Job.WRITING, 2);
        checkPeriod(Job.FAILING, Job.ATTEMPTS);
        checkPeriod(Job.CONTROL, Job.ATTEMPTS + 1);
        assertThat(report().voidBecause()).noneMatch(reason -> reason.contains(" job "));
        assertThat(report().isClean()).isTrue();
        assertThat(report().text()).containsPattern("WRITING +2 +1 +0");
        assertThat(report().json()).contains("\"WRITING\":{\"periods\":2,\"secondAttempts\":1,\"beyondLimit\":0}");
    }

    @Test
    void isNotCleanIfAJobHasExceededItsAttempts() {
        checkPeriod(Job.FAILING, Job.ATTEMPTS + 1);

        assertThat(report().isClean()).isFalse();
    }

    private void checkPeriod(Job job, int runs) {
        SpanChecker checker = new SpanChecker(Set.of(), violation -> tally.broken(violation, "here"));
        for (int at = 0; at < runs; at++) {
            checker.addEntry(new HistoryEntry.JobRan(job, "a", 1, at));
        }
        checker.end();
        tally.checked(checker, FaultProfile.CALM);
    }

    private ChaosReport report() {
        Duration time = Duration.ofMinutes(1);
        return ChaosReport.of(new ChaosPlan(time, 1, 2, List.of(ChaosTopology.STANDALONE), 0, 0), tally, time);
    }
}
