package io.reactivelock.network;

import java.util.ArrayList;
import java.util.Collection;
import java.util.List;

/**
 * The judgement of all jobs. The {@link Ledger} judges their writes.
 *
 * @param hasWritten whether a run of the writing job was confirmed
 */
record JobVerdict(Periods writing, Periods failing, Periods control, boolean hasWritten) {

    static JobVerdict of(Collection<Call> calls, Collection<Periods.Run> runs) {
        return new JobVerdict(
                Periods.of(Service.WRITING_JOB, runs),
                Periods.of(Service.FAILING_JOB, runs),
                Periods.of(Service.CONTROL_JOB, runs),
                calls.stream().anyMatch(JobVerdict::isWriteOfJob));
    }

    private static boolean isWriteOfJob(Call call) {
        return call.outcome() == Outcome.WRITTEN && call.counter().startsWith(Service.WRITING_JOB.name());
    }

    boolean keepsLimit() {
        return writing.beyondLimit() + failing.beyondLimit() == 0;
    }

    /** Returns the reasons why the jobs prove nothing. */
    List<String> missingEvidence() {
        List<String> missing = new ArrayList<>();
        if (!hasWritten) {
            missing.add("no write of a job was confirmed");
        }
        if (failing.secondAttempts() == 0) {
            missing.add("the failing job was never repeated");
        }
        if (control.beyondLimit() == 0) {
            missing.add("the control job never exceeded the limit");
        }
        return missing;
    }

    List<String> lines() {
        return List.of(line("writing", writing), line("failing", failing), line("control", control));
    }

    private static String line(String job, Periods periods) {
        return "The " + job + " job ran in " + periods.total() + " periods: " + periods.secondAttempts()
                + " had a second attempt, and " + periods.beyondLimit() + " exceeded the limit.";
    }
}
