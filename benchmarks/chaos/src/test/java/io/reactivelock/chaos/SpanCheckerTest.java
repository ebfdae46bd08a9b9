package io.reactivelock.chaos;

import static org.assertj.core.api.Assertions.assertThat;

import io.reactivelock.FencingToken;
import io.reactivelock.Holder;
import io.reactivelock.chaos.fault.RelaxedGuarantee;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

@DisplayName("The checker of a span")
class SpanCheckerTest {
    private static final String RESOURCE = WriteProtection.GUARDED.resource(7, 0);
    private static final Holder ANNA = new Holder(1, 1);
    private static final Holder BERT = new Holder(2, 2);

    private final List<Violation> violations = new ArrayList<>();
    private SpanChecker checker = new SpanChecker(Set.of(), violations::add);

    @Test
    @DisplayName("accepts a correct history with two holders, an unknown write and a refused write")
    void acceptsACorrectHistory() {
        checker.addEntry(granted(10, ANNA, 100, 110));
        checker.addEntry(believed(10, ANNA, 110, 190));
        checker.addEntry(new HistoryEntry.Acknowledged(1, 0));
        checker.addEntry(granted(11, BERT, 105, 200));
        checker.addEntry(believed(11, BERT, 200, 300));
        checker.addEntry(new HistoryEntry.Acknowledged(3, 0));
        checker.addEntry(new HistoryEntry.Refused(4, 0));
        checker.logged(write(1, 0, 10, ANNA, 1));
        checker.logged(write(2, 1, 10, ANNA, 2)); // a write with an unknown outcome that took effect
        checker.logged(write(3, 2, 11, BERT, 3));
        checker.end();

        assertThat(violations).isEmpty();
        assertThat(checker.lostUpdates(WriteProtection.GUARDED)).isZero();
        assertThat(checker.duplicateTokens()).isZero();
    }

    @Test
    @DisplayName("reports a partial guarded transaction, and only counts that of the control")
    void reportsAPartialTransaction() {
        checker.partial(new PartialTransaction(WriteProtection.LATE_STATEMENTS.resource(7, 0), 1, 2));
        assertThat(violations).isEmpty();

        checker.partial(new PartialTransaction(RESOURCE, 3, 2));
        checker.end();

        assertBroken(HistoryRule.WHOLE_TRANSACTIONS);
        assertThat(checker.partialOfControl()).isEqualTo(1);
    }

    @Test
    void attributesALostUpdateToTheFormThatOverwrote() {
        checker.logged(write(1, 0, Form.REACTOR_LOCK_AND_WRITE));
        checker.logged(write(2, 0, Form.LOCKED_JDBC_AUTO_COMMIT));
        checker.end();

        assertBroken(HistoryRule.NO_LOST_UPDATE);
        assertThat(checker.formsThatLostAnUpdate()).containsExactly(Form.LOCKED_JDBC_AUTO_COMMIT);
    }

    @Test
    void comparesTokensAcrossTheWriteOfAForm() {
        checker.logged(write(1, 0, 11, BERT, 1));
        checker.logged(write(2, 1, Form.REACTOR_LOCK_AND_WRITE));
        assertThat(violations).isEmpty();

        checker.logged(write(3, 2, 10, ANNA, 3));
        checker.end();

        assertBroken(HistoryRule.TOKENS_IN_ORDER_OF_WRITES);
    }

    @Test
    @DisplayName("D3: reports a token that falls along the sequence of writes")
    void reportsAFallingToken() {
        checker.logged(write(1, 0, 11, BERT, 1));
        checker.logged(write(2, 1, 10, ANNA, 2));
        checker.end();

        assertBroken(HistoryRule.TOKENS_IN_ORDER_OF_WRITES);
    }

    @Test
    @DisplayName("D3: reports writes of two holders with one token")
    void reportsWritesOfTwoHoldersWithOneToken() {
        checker.logged(write(1, 0, 10, ANNA, 1));
        checker.logged(write(2, 1, 10, BERT, 2));
        checker.end();

        assertBroken(HistoryRule.TOKENS_IN_ORDER_OF_WRITES);
        assertThat(checker.duplicateTokens()).isEqualTo(1);
    }

    @Test
    @DisplayName("E2: reports a write that had not read the previous write")
    void reportsALostUpdate() {
        checker.logged(write(1, 0, 10, ANNA, 1));
        checker.logged(write(2, 0, 11, BERT, 2));
        checker.end();

        assertBroken(HistoryRule.NO_LOST_UPDATE);
        assertThat(checker.lostUpdates(WriteProtection.GUARDED)).isEqualTo(1);
    }

    @Test
    @DisplayName("E10: reports an acknowledged write that is not in the log")
    void reportsAnAcknowledgedWriteThatIsMissing() {
        checker.addEntry(new HistoryEntry.Acknowledged(1, 0));
        checker.end();

        assertBroken(HistoryRule.LOG_AS_ANSWERED);
    }

    @Test
    @DisplayName("E1: reports a refused write that is in the log")
    void reportsARefusedWriteThatTookEffect() {
        checker.addEntry(new HistoryEntry.Refused(1, 0));
        checker.logged(write(1, 0, 10, ANNA, 1));
        checker.end();

        assertBroken(HistoryRule.LOG_AS_ANSWERED);
    }

    @Test
    @DisplayName("E9: reports a write that is in the log twice")
    void reportsAWriteThatTookEffectTwice() {
        checker.logged(write(1, 0, 10, ANNA, 1));
        checker.logged(write(2, 1, 10, ANNA, 1));
        checker.end();

        assertBroken(HistoryRule.LOG_AS_ANSWERED);
    }

    @Test
    @DisplayName("D1: reports a later grant with a lower token")
    void reportsALaterGrantWithALowerToken() {
        checker.addEntry(granted(10, BERT, 120, 130));
        checker.addEntry(granted(11, ANNA, 100, 110));
        checker.end();

        assertBroken(HistoryRule.TOKENS_IN_ORDER_OF_GRANTS);
    }

    @Test
    @DisplayName("D1: accepts concurrent grants in any order")
    void acceptsConcurrentGrantsInAnyOrder() {
        checker.addEntry(granted(10, BERT, 100, 130));
        checker.addEntry(granted(11, ANNA, 100, 110));
        checker.end();

        assertThat(violations).isEmpty();
    }

    @Test
    @DisplayName("D1: reports two grants with one token")
    void reportsTwoGrantsWithOneToken() {
        checker.addEntry(granted(10, ANNA, 100, 130));
        checker.addEntry(granted(10, BERT, 100, 110));
        checker.end();

        assertBroken(HistoryRule.TOKENS_IN_ORDER_OF_GRANTS);
    }

    @Test
    @DisplayName("B1: reports two holders that trust their leases at the same time, in any order of entries")
    void reportsOverlappingHolders() {
        checker.addEntry(believed(10, ANNA, 100, 200));
        checker.addEntry(believed(9, BERT, 50, 60));
        checker.addEntry(believed(11, BERT, 199, 300));
        checker.end();

        assertBroken(HistoryRule.ONE_BELIEVER);
    }

    @Test
    @DisplayName("checks only the writes after a loss of data")
    void checksOnlyWritesAfterALossOfData() {
        checker = new SpanChecker(Set.of(RelaxedGuarantee.DURABLE_GRANTS), violations::add);
        checker.addEntry(granted(10, ANNA, 100, 130));
        checker.addEntry(granted(10, BERT, 100, 110));
        checker.addEntry(believed(10, ANNA, 100, 200));
        checker.addEntry(believed(10, BERT, 150, 300));
        checker.logged(write(1, 0, 10, ANNA, 1));
        checker.logged(write(2, 0, 11, BERT, 2));
        checker.end();

        assertBroken(HistoryRule.NO_LOST_UPDATE);
    }

    @Test
    @DisplayName("counts the lost updates of a control, and reports no violation")
    void onlyCountsTheLostUpdatesOfAControl() {
        String control = WriteProtection.UNGUARDED.resource(7, 0);
        checker.logged(new LoggedWrite(control, 1, 0, 10, ANNA.toString(), 1, 0));
        checker.logged(new LoggedWrite(control, 2, 0, 9, BERT.toString(), 2, 0));
        checker.end();

        assertThat(violations).isEmpty();
        assertThat(checker.lostUpdates(WriteProtection.UNGUARDED)).isEqualTo(1);
        assertThat(checker.lostUpdates(WriteProtection.GUARDED)).isZero();
    }

    @Test
    @DisplayName("I16: counts the runs of each lock name and period apart")
    void countsThePeriodsWithASecondAttempt() {
        addRuns(Job.WRITING, "a", 1, 2);
        addRuns(Job.WRITING, "a", 2, 1);
        addRuns(Job.WRITING, "b", 1, 1);
        checker.end();

        assertThat(violations).isEmpty();
        assertThat(checker.jobs()).containsEntry(Job.WRITING, new JobResult(3, 1, 0));
    }

    @ParameterizedTest
    @EnumSource(names = {"WRITING", "FAILING"})
    @DisplayName("I16: reports a period with more runs than attempts, even if workers were paused")
    void reportsARunBeyondTheAttempts(Job job) {
        checker = new SpanChecker(Set.of(RelaxedGuarantee.PROMPT_HOLDERS), violations::add);
        addRuns(job, "a", 1, Job.ATTEMPTS + 1);
        addRuns(Job.CONTROL, "b", 1, Job.ATTEMPTS + 1);
        checker.end();

        assertBroken(HistoryRule.RUNS_WITHIN_ATTEMPTS);
        assertThat(checker.jobs()).containsEntry(Job.CONTROL, new JobResult(1, 1, 1));
    }

    @ParameterizedTest
    @EnumSource(names = {"DURABLE_GRANTS", "STEADY_CLOCK", "KEPT_LEASES"})
    @DisplayName("checks no period if the store may have lost a note or a lease")
    void checksNoPeriodAfterALossInTheStore(RelaxedGuarantee relaxed) {
        checker = new SpanChecker(Set.of(relaxed), violations::add);
        addRuns(Job.WRITING, "a", 1, Job.ATTEMPTS + 1);
        checker.end();

        assertThat(violations).isEmpty();
        assertThat(checker.jobs()).isEmpty();
    }

    private void addRuns(Job job, String lock, long period, int runs) {
        for (int at = 0; at < runs; at++) {
            checker.addEntry(new HistoryEntry.JobRan(job, lock, period, at));
        }
    }

    private void assertBroken(HistoryRule rule) {
        assertThat(violations).extracting(Violation::rule).containsExactly(rule);
    }

    private static HistoryEntry.Granted granted(long token, Holder holder, long asked, long handedOut) {
        return new HistoryEntry.Granted(RESOURCE, new FencingToken(token, holder), asked, handedOut);
    }

    private static HistoryEntry.Believed believed(long token, Holder holder, long from, long until) {
        return new HistoryEntry.Believed(RESOURCE, new FencingToken(token, holder), from, until);
    }

    private static LoggedWrite write(long seq, long seqRead, Form form) {
        return new LoggedWrite(RESOURCE, seq, seqRead, Table.NO_TOKEN, form.name(), seq, 0);
    }

    private static LoggedWrite write(long seq, long seqRead, long token, Holder holder, long op) {
        return new LoggedWrite(RESOURCE, seq, seqRead, token, holder.toString(), op, 0);
    }
}
