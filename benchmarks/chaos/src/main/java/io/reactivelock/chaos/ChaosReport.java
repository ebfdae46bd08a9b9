package io.reactivelock.chaos;

import com.fasterxml.jackson.annotation.JsonProperty;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import tools.jackson.databind.json.JsonMapper;

/**
 * The result of a run. The components are the keys of the JSON object.
 *
 * @param minutes the duration of the run
 * @param operations the number of operations in checked histories
 * @param faults the number of injected faults
 * @param faultKinds the number of injected kinds of faults
 * @param staleAttempted writes with a token that the worker knew to be superseded
 * @param staleAccepted stale writes that were accepted
 * @param lostUpdates acknowledged writes that the next write overwrote unread, on guarded resources
 * @param lostUpdatesUnguarded lost updates with the lock alone
 * @param lostUpdatesCheckThenWrite lost updates with a check of the fence before the write
 * @param lostUpdatesNoAdvance lost updates with a guard that sees the token only at the write
 * @param forms the counts of each form
 * @param jobs the counts of each job
 * @param transactionsR2dbc acknowledged transactions over R2DBC
 * @param transactionsVertx acknowledged transactions over Vert.x
 * @param lateAttempted writes on the connection of a guarded transaction that had ended
 * @param partialTransactions guarded transactions of which the database has only a part
 * @param partialTransactionsLateStatements partial transactions of the control that accepts late statements
 * @param duplicateTokensAccepted accepted writes of two holders with the same token
 * @param orphanLocks locks that stayed taken without a holder
 * @param beliefOverlaps how often two holders believed at the same time that they held a lock
 * @param unknown writes with an unknown outcome
 * @param isVoid whether the run proves nothing
 * @param voidBecause the reasons why the run is void
 * @param notInjected the kinds of faults that this machine cannot inject, and why
 * @param faultsMissed how often a fault was not injected, because its target was gone or busy
 */
record ChaosReport(
        double minutes,
        long operations,
        double operationsPerSecond,
        long faults,
        int faultKinds,
        long staleAttempted,
        long staleAccepted,
        long lostUpdates,
        long lostUpdatesUnguarded,
        long lostUpdatesCheckThenWrite,
        long lostUpdatesNoAdvance,
        Map<Form, FormResult> forms,
        Map<Job, JobResult> jobs,
        long transactionsR2dbc,
        long transactionsVertx,
        long lateAttempted,
        long partialTransactions,
        long partialTransactionsLateStatements,
        long duplicateTokensAccepted,
        long orphanLocks,
        long beliefOverlaps,
        long unknown,
        long cancels,
        long releases,
        long renewalsAfterRelease,
        double lossNoticedP99Millis,
        long unexpectedFailures,
        long workersReplaced,
        long historyViolations,
        List<String> violations,
        Map<FaultProfile, Long> spans,
        Map<String, Long> faultsByKind,
        Map<String, Long> faultsMissed,
        Map<String, String> notInjected,
        long seed,
        String commit,
        @JsonProperty("void") boolean isVoid,
        List<String> voidBecause) {

    private static final JsonMapper JSON = JsonMapper.builder().build();
    private static final String FORM_ROW = "%-32s %10s %10s %13s";
    private static final String JOB_ROW = "%-10s %10s %16s %13s";

    static ChaosReport of(ChaosPlan plan, ChaosTally tally, Duration time) {
        double seconds = time.toMillis() / 1_000.0;
        double rate = tally.operations() / seconds;
        Map<String, Long> faults = tally.faults();
        List<String> reasons = new ArrayList<>(tally.missingEvidence());
        if (tally.counted(CountedEvent.STALE_ATTEMPTED) == 0) {
            reasons.add("no stale write was tried");
        }
        if (tally.counted(CountedEvent.LATE_ATTEMPTED) == 0) {
            reasons.add("no late write was tried");
        }
        if (tally.counted(CountedEvent.R2DBC_TRANSACTIONS) == 0) {
            reasons.add("no transaction over R2DBC was acknowledged");
        }
        if (tally.counted(CountedEvent.VERTX_TRANSACTIONS) == 0) {
            reasons.add("no transaction over Vert.x was acknowledged");
        }
        if (rate < plan.minRate()) {
            reasons.add("fewer than " + plan.minRate() + " operations per second");
        }
        if (faults.size() < plan.minKinds()) {
            reasons.add("fewer than " + plan.minKinds() + " kinds of faults");
        }
        long broken = 0;
        for (HistoryRule rule : HistoryRule.values()) {
            broken += tally.broken(rule);
        }
        return new ChaosReport(
                Math.round(seconds / 6) / 10.0,
                tally.operations(),
                Math.round(rate * 10) / 10.0,
                tally.injectedFaults(),
                faults.size(),
                tally.counted(CountedEvent.STALE_ATTEMPTED),
                tally.counted(CountedEvent.STALE_ACCEPTED),
                tally.lostUpdates(WriteProtection.GUARDED),
                tally.lostUpdates(WriteProtection.UNGUARDED),
                tally.lostUpdates(WriteProtection.CHECK_THEN_WRITE),
                tally.lostUpdates(WriteProtection.NO_ADVANCE),
                tally.forms(),
                tally.jobs(),
                tally.counted(CountedEvent.R2DBC_TRANSACTIONS),
                tally.counted(CountedEvent.VERTX_TRANSACTIONS),
                tally.counted(CountedEvent.LATE_ATTEMPTED),
                tally.broken(HistoryRule.WHOLE_TRANSACTIONS),
                tally.partialOfControl(),
                tally.duplicateTokens(),
                tally.broken(HistoryRule.NO_ORPHAN),
                tally.broken(HistoryRule.ONE_BELIEVER),
                tally.counted(CountedEvent.UNKNOWN),
                tally.counted(CountedEvent.CANCELS),
                tally.counted(CountedEvent.RELEASES),
                tally.counted(CountedEvent.RENEWALS_AFTER_RELEASE),
                tally.lossP99Millis(),
                tally.counted(CountedEvent.UNEXPECTED),
                tally.workersReplaced(),
                broken,
                tally.violations(),
                tally.spans(),
                faults,
                tally.missedFaults(),
                tally.impossible(),
                plan.seed(),
                System.getProperty("reactivelock.chaos.commit", ""),
                !reasons.isEmpty(),
                reasons);
    }

    /** Returns whether the run broke no rule. */
    boolean isClean() {
        return historyViolations == 0 && staleAccepted == 0 && renewalsAfterRelease == 0;
    }

    String json() {
        return JSON.writeValueAsString(this);
    }

    private String formsTable() {
        List<String> rows = new ArrayList<>();
        rows.add(FORM_ROW.formatted("form", "operations", "takeovers", "lost updates"));
        forms.forEach((form, result) -> rows.add(
                FORM_ROW.formatted(form.label(), result.operations(), result.takeovers(), result.lostUpdates())));
        return String.join(System.lineSeparator(), rows);
    }

    private String jobsTable() {
        List<String> rows = new ArrayList<>();
        rows.add(JOB_ROW.formatted("job", "periods", "second attempts", "beyond limit"));
        jobs.forEach((job, result) ->
                rows.add(JOB_ROW.formatted(job, result.periods(), result.secondAttempts(), result.beyondLimit())));
        return String.join(System.lineSeparator(), rows);
    }

    String text() {
        String verdict = isClean() ? "Found no violation in " + operations + " operations." : "FOUND VIOLATIONS.";
        String found = violations.stream()
                .map(line -> "VIOLATION " + line + System.lineSeparator())
                .collect(Collectors.joining());
        return found
                + String.join(
                        System.lineSeparator(),
                        String.format(
                                "%.1f minutes, %d operations (%.0f a second), seed %d, spans %s",
                                minutes, operations, operationsPerSecond, seed, spans),
                        "faults: " + faults + " of " + faultKinds + " kinds: " + faultsByKind,
                        "target gone or taken: " + faultsMissed,
                        "not injected: " + notInjected,
                        "stale writes attempted " + staleAttempted + ", accepted " + staleAccepted,
                        "updates lost: guarded " + lostUpdates + "; lock alone " + lostUpdatesUnguarded
                                + ", check then write " + lostUpdatesCheckThenWrite + ", no advance "
                                + lostUpdatesNoAdvance,
                        formsTable(),
                        jobsTable(),
                        "transactions: R2DBC " + transactionsR2dbc + ", Vert.x " + transactionsVertx,
                        "late writes attempted " + lateAttempted,
                        "partial transactions: guarded " + partialTransactions + "; late statements "
                                + partialTransactionsLateStatements,
                        "duplicate tokens accepted " + duplicateTokensAccepted + ", overlaps of belief "
                                + beliefOverlaps,
                        "cancels " + cancels + ", orphan locks " + orphanLocks,
                        "releases " + releases + ", renewals after release " + renewalsAfterRelease,
                        "loss noticed within " + lossNoticedP99Millis + " ms (p99, calm spans)",
                        "unknown outcomes " + unknown + ", unexpected failures " + unexpectedFailures,
                        verdict,
                        isVoid
                                ? "The run is void: " + String.join("; ", voidBecause) + "."
                                : "The controls took harm, so this run could have found a violation.");
    }
}
