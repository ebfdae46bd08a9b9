package io.reactivelock.network;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

class JudgesTest {

    private static final String COUNTER = Service.REACTOR_ON_ETCD.name();
    private static final String CONTROL = Service.UNGUARDED.counters("a").get(0);
    private static final String JOB = Service.WRITING_JOB.counters("a").get(0);

    private final List<Periods.Run> runs = new ArrayList<>();

    @Test
    void theLedgerFindsEachKindOfDamage() {
        List<Call> calls = List.of(
                new Call("kept", COUNTER, Outcome.WRITTEN, 0),
                new Call("missing", COUNTER, Outcome.WRITTEN, 0),
                new Call("denied", COUNTER, Outcome.NOT_WRITTEN, 0),
                new Call("open", COUNTER, Outcome.OPEN, 0));
        List<Ledger.Row> journal = List.of(
                new Ledger.Row("kept", COUNTER, 1),
                new Ledger.Row("denied", COUNTER, 2),
                new Ledger.Row("open", COUNTER, 2),
                new Ledger.Row("first", CONTROL, 1),
                new Ledger.Row("second", CONTROL, 1));

        assertThat(Ledger.of(calls, journal)).isEqualTo(new Ledger(1, 1, 1, 1, 1));
    }

    @Test
    void aStallOfOneCounterShowsAmongBusyOnes() {
        List<Call> calls = Service.steadyCounters("a")
                .flatMap(counter -> LongStream.range(1, 60)
                        .mapToObj(second -> new Call(
                                "",
                                counter,
                                counter.equals(COUNTER) && second > 20 ? Outcome.OPEN : Outcome.WRITTEN,
                                nanos(second))))
                .toList();

        assertThat(Stall.longest("a", calls, 0, nanos(60))).isEqualTo(new Stall("a", COUNTER, Duration.ofSeconds(40)));
    }

    @Test
    void theLedgerFindsTheLostUpdateOfAJob() {
        List<Ledger.Row> journal = List.of(new Ledger.Row("first", JOB, 1), new Ledger.Row("stale", JOB, 1));

        assertThat(Ledger.of(List.of(), journal).isSafe()).isFalse();
    }

    @Test
    void countsTheRunsOfEachCounterAndPeriodApart() {
        addRuns(Service.WRITING_JOB, 1, 2);
        addRuns(Service.WRITING_JOB, 2, 1);
        runs.add(new Periods.Run(Service.WRITING_JOB.counters("a").get(1), 1));
        addRuns(Service.FAILING_JOB, 1, 2);

        assertThat(Periods.of(Service.WRITING_JOB, runs)).isEqualTo(new Periods(3, 1, 0));
    }

    @ParameterizedTest
    @EnumSource(names = {"WRITING_JOB", "FAILING_JOB"})
    void onlyTheControlMayExceedTheAttempts(Service job) { // I16
        addRuns(Service.CONTROL_JOB, 1, Jobs.ATTEMPTS + 1);
        addRuns(job, 1, Jobs.ATTEMPTS);
        assertThat(JobVerdict.of(List.of(), runs).keepsLimit()).isTrue();

        addRuns(job, 1, 1);
        assertThat(JobVerdict.of(List.of(), runs).keepsLimit()).isFalse();
    }

    @Test
    void theJobsProveNothingWithoutAWriteARepeatAndAHarmedControl() {
        addRuns(Service.FAILING_JOB, 1, 1);
        addRuns(Service.CONTROL_JOB, 1, Jobs.ATTEMPTS);
        List<Call> skipped = List.of(new Call("skipped", JOB, Outcome.NOT_WRITTEN, 0));
        assertThat(JobVerdict.of(skipped, runs).missingEvidence()).hasSize(3);

        addRuns(Service.FAILING_JOB, 1, 1);
        addRuns(Service.CONTROL_JOB, 1, 1);
        List<Call> written = List.of(new Call("written", JOB, Outcome.WRITTEN, 0));
        assertThat(JobVerdict.of(written, runs).missingEvidence()).isEmpty();
    }

    private void addRuns(Service job, long period, int count) {
        String counter = job.counters("a").get(0);
        runs.addAll(Collections.nCopies(count, new Periods.Run(counter, period)));
    }

    private static long nanos(long seconds) {
        return Duration.ofSeconds(seconds).toNanos();
    }
}
