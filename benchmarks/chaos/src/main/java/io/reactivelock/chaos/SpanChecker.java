package io.reactivelock.chaos;

import io.reactivelock.chaos.fault.RelaxedGuarantee;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Checks the history of one span: first the workers' entries, then the database's log, write by write. It keeps the
 * whole span in memory.
 */
final class SpanChecker {
    private final Consumer<Violation> violations;
    private final boolean clocksAndDataWereSafe;
    private final boolean leasesWereKept;
    private final Map<Long, HistoryEntry.Acknowledged> acknowledged = new HashMap<>();
    private final Set<Long> refused = new HashSet<>();
    private final Set<Long> logged = new HashSet<>();
    private final Map<String, List<HistoryEntry.Granted>> grants = new HashMap<>();
    private final Map<String, List<HistoryEntry.Believed>> beliefs = new HashMap<>();
    private final Map<WriteProtection, Long> lostUpdates = new EnumMap<>(WriteProtection.class);
    private final List<Form> formsThatLostAnUpdate = new ArrayList<>();
    private final Map<JobPeriod, List<HistoryEntry.JobRan>> runs = new HashMap<>();
    private final Map<Job, JobResult> jobs = new EnumMap<>(Job.class);
    private long duplicateTokens;
    private long partialOfControl;
    private @Nullable LoggedWrite before;
    private @Nullable LoggedWrite beforeWithToken;

    private record JobPeriod(String lock, long start) {}

    /**
     * Creates a checker. The writes must be correct under every fault.
     *
     * @param relaxed the guarantees that the span's faults removed. Without a steady clock and durable grants, grants
     *     come in any order and two holders may have one lock. Without kept leases, two holders may believe that they
     *     have it. In all these cases, a job may exceed its attempts
     * @param violations receives each violation
     */
    SpanChecker(Set<RelaxedGuarantee> relaxed, Consumer<Violation> violations) {
        this.clocksAndDataWereSafe =
                !relaxed.contains(RelaxedGuarantee.STEADY_CLOCK) && !relaxed.contains(RelaxedGuarantee.DURABLE_GRANTS);
        this.leasesWereKept = !relaxed.contains(RelaxedGuarantee.KEPT_LEASES);
        this.violations = violations;
    }

    /** Adds an entry of a worker's history. */
    void addEntry(HistoryEntry entry) {
        if (entry instanceof HistoryEntry.Acknowledged write) {
            acknowledged.put(write.op(), write);
        } else if (entry instanceof HistoryEntry.Refused write) {
            refused.add(write.op());
        } else if (entry instanceof HistoryEntry.Granted grant) {
            grants.computeIfAbsent(grant.resource(), name -> new ArrayList<>()).add(grant);
        } else if (entry instanceof HistoryEntry.Believed belief) {
            beliefs.computeIfAbsent(belief.resource(), name -> new ArrayList<>())
                    .add(belief);
        } else if (entry instanceof HistoryEntry.JobRan ran) {
            JobPeriod period = new JobPeriod(ran.lock(), ran.period());
            runs.computeIfAbsent(period, _ -> new ArrayList<>()).add(ran);
        }
    }

    /** Adds a write of the database's log. Call it after the workers' entries, in the order of resource and number. */
    void logged(LoggedWrite write) {
        LoggedWrite last = before != null && before.resource().equals(write.resource()) ? before : null;
        before = write;
        WriteProtection protection = WriteProtection.of(write.resource());
        if (write.seqRead() != write.seq() - 1) {
            lostUpdates.merge(protection, 1L, Long::sum);
            write.form().ifPresent(formsThatLostAnUpdate::add);
        }
        if (protection == WriteProtection.GUARDED) {
            checkGuarded(last, write);
        } else {
            logged.add(write.op());
        }
    }

    private void checkGuarded(@Nullable LoggedWrite last, LoggedWrite write) {
        if (write.seqRead() != write.seq() - 1) {
            report(
                    HistoryRule.NO_LOST_UPDATE,
                    "write " + write.seq() + " had read " + write.seqRead() + ": " + write + " after " + last,
                    write.at());
        }
        if (write.form().isEmpty()) {
            checkToken(write);
        }
        if (!logged.add(write.op())) {
            report(HistoryRule.LOG_AS_ANSWERED, "a write was carried out twice: " + write, write.at());
        }
        if (refused.contains(write.op())) {
            report(HistoryRule.LOG_AS_ANSWERED, "a write was refused and carried out: " + write, write.at());
        }
    }

    private void checkToken(LoggedWrite write) {
        LoggedWrite last = beforeWithToken;
        beforeWithToken = write;
        if (last == null || !last.resource().equals(write.resource())) {
            return;
        }
        if (write.token() < last.token()) {
            report(HistoryRule.TOKENS_IN_ORDER_OF_WRITES, "the token fell: " + write + " after " + last, write.at());
        }
        if (write.token() == last.token() && !write.holder().equals(last.holder())) {
            duplicateTokens++;
            report(
                    HistoryRule.TOKENS_IN_ORDER_OF_WRITES,
                    "two holders wrote with one token: " + write + " after " + last,
                    write.at());
        }
    }

    /** Adds a transaction that the database has only in part. */
    void partial(PartialTransaction transaction) {
        if (WriteProtection.of(transaction.resource()) == WriteProtection.LATE_STATEMENTS) {
            partialOfControl++;
        } else {
            report(
                    HistoryRule.WHOLE_TRANSACTIONS,
                    "a transaction left neither " + Table.ROWS_OF_TRANSACTION + " rows nor none: " + transaction,
                    System.nanoTime());
        }
    }

    /** Checks the rules that need the whole history. Call it once, at the end. */
    void end() {
        acknowledged.values().stream()
                .filter(write -> !logged.contains(write.op()))
                .forEach(write ->
                        report(HistoryRule.LOG_AS_ANSWERED, "acknowledged, and not in the log: " + write, write.at()));
        if (clocksAndDataWereSafe) {
            grants.values().forEach(this::checkGrants);
        }
        if (clocksAndDataWereSafe && leasesWereKept) {
            beliefs.values().forEach(this::checkBeliefs);
            runs.values().forEach(this::checkRuns);
        }
    }

    private void checkRuns(List<HistoryEntry.JobRan> ofPeriod) {
        List<HistoryEntry.JobRan> inOrder = sorted(ofPeriod, Comparator.comparingLong(HistoryEntry.JobRan::at));
        Job job = inOrder.getFirst().job();
        jobs.merge(job, JobResult.ofPeriod(inOrder.size()), JobResult::plus);
        if (inOrder.size() > Job.ATTEMPTS && job != Job.CONTROL) {
            report(
                    HistoryRule.RUNS_WITHIN_ATTEMPTS,
                    "a period with " + Job.ATTEMPTS + " attempts had " + inOrder.size() + " runs: " + inOrder,
                    inOrder.get(Job.ATTEMPTS).at());
        }
    }

    private void checkGrants(List<HistoryEntry.Granted> ofResource) {
        Map<Long, HistoryEntry.Granted> byToken = new HashMap<>();
        for (HistoryEntry.Granted grant : ofResource) {
            HistoryEntry.Granted other = byToken.putIfAbsent(grant.token().value(), grant);
            if (other != null) {
                report(
                        HistoryRule.TOKENS_IN_ORDER_OF_GRANTS,
                        "two grants with one token: " + other + " and " + grant,
                        grant.handedOut());
            }
        }
        List<HistoryEntry.Granted> byArrival =
                sorted(ofResource, Comparator.comparingLong(HistoryEntry.Granted::handedOut));
        int arrived = 0;
        HistoryEntry.@Nullable Granted highest = null;
        for (HistoryEntry.Granted grant : sorted(ofResource, Comparator.comparingLong(HistoryEntry.Granted::asked))) {
            for (; byArrival.get(arrived).handedOut() < grant.asked(); arrived++) {
                HistoryEntry.Granted earlier = byArrival.get(arrived);
                if (highest == null || earlier.token().value() > highest.token().value()) {
                    highest = earlier;
                }
            }
            if (highest != null && grant.token().value() <= highest.token().value()) {
                report(
                        HistoryRule.TOKENS_IN_ORDER_OF_GRANTS,
                        "a later grant has no higher token than an earlier grant: " + highest + " and " + grant,
                        grant.handedOut());
            }
        }
    }

    private void checkBeliefs(List<HistoryEntry.Believed> ofResource) {
        HistoryEntry.@Nullable Believed longest = null;
        for (HistoryEntry.Believed belief : sorted(ofResource, Comparator.comparingLong(HistoryEntry.Believed::from))) {
            if (longest != null && belief.from() < longest.until()) {
                report(
                        HistoryRule.ONE_BELIEVER,
                        "two holders believed that they held the lock, for " + (longest.until() - belief.from())
                                + " ns: " + longest + " and " + belief,
                        belief.from());
            }
            if (longest == null || belief.until() > longest.until()) {
                longest = belief;
            }
        }
    }

    private static <T> List<T> sorted(List<T> list, Comparator<T> order) {
        List<T> copy = new ArrayList<>(list);
        copy.sort(order);
        return copy;
    }

    private void report(HistoryRule rule, String description, long at) {
        violations.accept(new Violation(rule, description, at));
    }

    /** Returns how many writes with this protection had not read the write before them. */
    long lostUpdates(WriteProtection protection) {
        return lostUpdates.getOrDefault(protection, 0L);
    }

    /** Returns the form of each write by a form that had not read the write before it. */
    List<Form> formsThatLostAnUpdate() {
        return formsThatLostAnUpdate;
    }

    /** Returns the counts of the periods that {@link #end} has checked. */
    Map<Job, JobResult> jobs() {
        return jobs;
    }

    /** Returns how many transactions of the control with late statements the database has only in part. */
    long partialOfControl() {
        return partialOfControl;
    }

    /** Returns how often two holders wrote with the same token. */
    long duplicateTokens() {
        return duplicateTokens;
    }
}
