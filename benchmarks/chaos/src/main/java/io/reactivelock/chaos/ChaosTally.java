package io.reactivelock.chaos;

import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.HdrHistogram.Histogram;

/** The totals of a run so far. Safe for use by several threads. */
final class ChaosTally {
    private static final int SHOWN = 20;
    private static final int DIGITS = 3;

    private final Map<CountedEvent, Long> counted = new EnumMap<>(CountedEvent.class);
    private final Map<WriteProtection, Long> lostUpdates = new EnumMap<>(WriteProtection.class);
    private final Map<HistoryRule, Long> broken = new EnumMap<>(HistoryRule.class);
    private final Map<String, Long> faults = new TreeMap<>();
    private final Map<String, Long> missedFaults = new TreeMap<>();
    private final Map<String, String> impossible = new TreeMap<>();
    private final Map<FaultProfile, Long> spans = new EnumMap<>(FaultProfile.class);
    private final Map<Form, FormResult> forms = new EnumMap<>(Form.class);
    private final Map<Job, JobResult> jobs = new EnumMap<>(Job.class);
    private final List<String> violations = new ArrayList<>();
    private final Histogram lossMicros = new Histogram(DIGITS);
    private long grants;
    private long acknowledged;
    private long refused;
    private long duplicateTokens;
    private long partialOfControl;
    private long workersReplaced;

    ChaosTally() {
        for (Form form : Form.values()) {
            forms.put(form, FormResult.NONE);
        }
        for (Job job : Job.values()) {
            jobs.put(job, JobResult.NONE);
        }
    }

    /** Adds an entry of a worker's history. */
    synchronized void addEntry(HistoryEntry entry, FaultProfile profile) {
        if (entry instanceof HistoryEntry.Granted) {
            grants++;
        } else if (entry instanceof HistoryEntry.Acknowledged) {
            acknowledged++;
        } else if (entry instanceof HistoryEntry.Refused) {
            refused++;
        } else if (entry instanceof HistoryEntry.Counted count) {
            counted.merge(count.counter(), count.number(), Long::sum);
        } else if (entry instanceof HistoryEntry.Called call) {
            forms.merge(call.form(), FormResult.OPERATION, FormResult::plus);
        } else if (entry instanceof HistoryEntry.TakenOver call) {
            forms.merge(call.form(), FormResult.TAKEOVER, FormResult::plus);
        } else if (entry instanceof HistoryEntry.LossNoticed loss && profile == FaultProfile.CALM) {
            lossMicros.recordValue(loss.nanos() / 1_000);
        }
    }

    synchronized void injected(Injected fault) {
        (fault.trouble() == null ? faults : missedFaults).merge(fault.kind(), 1L, Long::sum);
    }

    synchronized void impossible(Map<String, String> kinds) {
        impossible.putAll(kinds);
    }

    /** @param where describes the span and its active faults */
    synchronized void broken(Violation violation, String where) {
        broken.merge(violation.rule(), 1L, Long::sum);
        if (violations.size() < SHOWN) {
            violations.add(violation.rule() + ": " + violation.description() + " (" + where + ")");
        }
    }

    synchronized void checked(SpanChecker checker, FaultProfile profile) {
        spans.merge(profile, 1L, Long::sum);
        duplicateTokens += checker.duplicateTokens();
        partialOfControl += checker.partialOfControl();
        checker.formsThatLostAnUpdate().forEach(form -> forms.merge(form, FormResult.LOST_UPDATE, FormResult::plus));
        checker.jobs().forEach((job, result) -> jobs.merge(job, result, JobResult::plus));
        for (WriteProtection protection : WriteProtection.values()) {
            lostUpdates.merge(protection, checker.lostUpdates(protection), Long::sum);
        }
    }

    synchronized void workerReplaced() {
        workersReplaced++;
    }

    synchronized long operations() {
        return grants
                + acknowledged
                + refused
                + counted(CountedEvent.ADVANCES)
                + counted(CountedEvent.READS)
                + counted(CountedEvent.RELEASES)
                + counted(CountedEvent.CANCELS);
    }

    synchronized long counted(CountedEvent counter) {
        return counted.getOrDefault(counter, 0L);
    }

    synchronized long lostUpdates(WriteProtection protection) {
        return lostUpdates.getOrDefault(protection, 0L);
    }

    synchronized Map<Form, FormResult> forms() {
        return new EnumMap<>(forms);
    }

    synchronized Map<Job, JobResult> jobs() {
        return new EnumMap<>(jobs);
    }

    /** Describes each control that has taken no harm so far, and each form or job that has not been put to the test. */
    synchronized List<String> missingEvidence() {
        List<String> missing = new ArrayList<>();
        unharmed().forEach(protection -> missing.add("the control " + protection + " took no harm"));
        forms.forEach((form, result) -> {
            if (result.takeovers() == 0) {
                missing.add("the form " + form + " met no takeover");
            } else if (form == Form.LOCK_ALONE) {
                if (result.lostUpdates() == 0) {
                    missing.add("the control " + form + " took no harm");
                }
            } else if (result.operations() == 0) {
                missing.add("no call of the form " + form + " was acknowledged");
            }
        });
        if (jobs.getOrDefault(Job.WRITING, JobResult.NONE).periods() == 0) {
            missing.add("no period of the writing job was checked");
        }
        if (jobs.getOrDefault(Job.FAILING, JobResult.NONE).secondAttempts() == 0) {
            missing.add("the failing job was never repeated");
        }
        if (jobs.getOrDefault(Job.CONTROL, JobResult.NONE).beyondLimit() == 0) {
            missing.add("the control job never exceeded the limit");
        }
        return missing;
    }

    private List<WriteProtection> unharmed() {
        return Stream.of(WriteProtection.values())
                .filter(protection -> switch (protection) {
                    case GUARDED -> false;
                    case UNGUARDED, CHECK_THEN_WRITE, NO_ADVANCE -> lostUpdates(protection) == 0;
                    case LATE_STATEMENTS -> partialOfControl == 0;
                })
                .toList();
    }

    synchronized long partialOfControl() {
        return partialOfControl;
    }

    synchronized long broken(HistoryRule rule) {
        return broken.getOrDefault(rule, 0L);
    }

    synchronized long duplicateTokens() {
        return duplicateTokens;
    }

    synchronized long workersReplaced() {
        return workersReplaced;
    }

    synchronized Map<String, Long> faults() {
        return new TreeMap<>(faults);
    }

    synchronized long injectedFaults() {
        return faults.values().stream().mapToLong(Long::longValue).sum();
    }

    synchronized Map<String, Long> missedFaults() {
        return new TreeMap<>(missedFaults);
    }

    /** Returns the kinds of faults that no topology of the run could inject. */
    synchronized Map<String, String> impossible() {
        Map<String, String> never = new TreeMap<>(impossible);
        never.keySet().removeAll(faults.keySet());
        return never;
    }

    synchronized Map<FaultProfile, Long> spans() {
        return new EnumMap<>(spans);
    }

    synchronized List<String> violations() {
        return List.copyOf(violations);
    }

    synchronized double lossP99Millis() {
        return lossMicros.getValueAtPercentile(99) / 1_000.0;
    }
}
