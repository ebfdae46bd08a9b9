package io.reactivelock.generated.connections;

import io.reactivelock.generated.connections.Accepted.Effect;
import io.reactivelock.generated.connections.Call.Trait;
import io.reactivelock.generated.connections.Client.Returned;
import io.reactivelock.generated.connections.Finding.Law;
import io.reactivelock.generated.connections.Sequence.Step;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.IntConsumer;
import java.util.function.IntPredicate;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/** Applies a law to the runs of a sequence. */
final class Judge<S extends Side> {
    static final String STALE_WRITE = "a stale holder changes the data";
    static final String OTHER_DATA = "other data at the end";
    static final String OTHER_STATE = "a connection returns in another state";
    static final String BROKEN = "the pool gets a broken connection";
    static final String BREAKDOWN = "the run breaks down";

    /** A driver can hang by itself, as MariaDB's does after an error among several results. Nothing can be compared. */
    static final String OF_DRIVER = BREAKDOWN + " without the guard";

    private final Runner<S> runner;
    private final Sequence<S> sequence;
    private final Consumer<Accepted> accept;

    /** The outcomes under the valid lease. */
    private List<Outcome> outcomes = List.of();

    /** Whether a finding belongs to a shorter sequence, whose own judge has looked for an excuse. */
    private boolean isShortened;

    Judge(Runner<S> runner, Sequence<S> sequence, Consumer<Accepted> accept) {
        this.runner = runner;
        this.sequence = sequence;
        this.accept = accept;
    }

    Optional<Finding> apply(Law law) {
        return law == Law.TRANSPARENT ? transparent().flatMap(this::unlessOfOtherMode) : closed();
    }

    /** Judges the sequence again without the call that has met another mode. A loss in silence has no excuse. */
    private Optional<Finding> unlessOfOtherMode(Finding finding) {
        if (isShortened || finding.kind().startsWith(BREAKDOWN)) {
            return Optional.of(finding);
        }
        OtherModes<S> modes = new OtherModes<>(sequence, outcomes, finding);
        for (int index = sequence.lock(); index < Math.min(finding.steps(), size()); index++) {
            boolean mayKeepOtherRows = !finding.kind().equals(OTHER_DATA) || modes.isDroppedByBareDriver(index);
            Optional<Accepted> excuse =
                    modes.metBy(index).filter(entry -> entry.effect == Effect.WARNED || mayKeepOtherRows);
            if (excuse.isPresent()) {
                return judgeWithout(index, excuse.get());
            }
        }
        return Optional.of(finding);
    }

    private Optional<Finding> judgeWithout(int index, Accepted entry) {
        accept.accept(entry);
        isShortened = true;
        return new Judge<>(runner, sequence.without(index, index + 1), accept).apply(Law.TRANSPARENT);
    }

    private Optional<Finding> transparent() {

        Run valid = runner.valid(sequence);
        outcomes = valid.outcomes;
        Set<Integer> refused = IntStream.range(0, Math.min(size(), outcomes.size()))
                .filter(index -> refusal(index) != null)
                .boxed()
                .collect(Collectors.toCollection(HashSet::new));
        return compare(valid, refused);
    }

    /** Returns the entry of the list that a refused call has met, or null. */
    private Accepted refusal(int index) {
        if (outcomes.get(index).isRefusal("the transaction began before the lock was taken")) {
            return followsEarlierTransaction(index) ? Accepted.EARLIER_TRANSACTION : null;
        }
        if (outcomes.get(index).isRefusal("a prepared SET autocommit")) {
            return call(index).has(Trait.AUTOMATIC) ? Accepted.PREPARED_SWITCH : null;
        }
        return call(index).mayBe(Effect.REFUSED) && outcomes.get(index).isRefusal()
                ? call(index).accepted()
                : null;
    }

    /** Tells whether the connection was in use before the lock, and the driver has not committed since. */
    private boolean followsEarlierTransaction(int index) {
        int side = sequence.steps().get(index).side();
        boolean isOpen = false;
        for (int earlier = 0; earlier < index; earlier++) {
            if (sequence.steps().get(earlier).side() == side) {
                boolean hasCommitted = call(earlier).has(Trait.COMMITS)
                        && !call(earlier).has(Trait.AUTOMATIC)
                        && outcomes.get(earlier).failure() == null;
                isOpen = !hasCommitted && (isOpen || earlier < sequence.lock());
            }
        }
        return isOpen;
    }

    /** Compares the valid run with a bare one that leaves out the calls which must have had no effect. */
    private Optional<Finding> compare(Run valid, Set<Integer> leftOut) {
        IntPredicate isRefused = leftOut::contains;
        Run bare = runner.bare(sequence, isRefused);
        if (bare.breakdown != null) {
            return found(Law.TRANSPARENT, OF_DRIVER, bare, size(), bare.breakdown);
        }
        if (valid.breakdown != null) {
            return found(Law.TRANSPARENT, BREAKDOWN, valid, valid.outcomes.size() + 1, valid.breakdown);
        }
        for (int index = 0; index < bare.outcomes.size(); index++) {
            Outcome expected = bare.outcomes.get(index);
            if (expected == null) {
                Accepted entry = refusal(index) == null ? call(index).accepted() : refusal(index);
                if (!entry.appliesTo(bare.leftOutOfTransaction.contains(index))) {
                    return found(
                            Law.TRANSPARENT,
                            "a refusal outside its entry " + entry,
                            valid,
                            index + 1,
                            entry.difference);
                }
                accept.accept(entry);
                continue;
            }
            Topic topic = index < size() ? call(index).topic() : Topic.TRANSACTIONS;
            Outcome outcome = valid.outcomes.get(index);
            Optional<String> kind = outcome.differenceFrom(expected, topic);
            if (kind.isPresent() && mayBe(index, Effect.OTHER_ANSWER) && outcome.isStartOf(expected)) {
                accept.accept(call(index).accepted());
            } else if (mayBe(index, Effect.NO_COUNT) && outcome.lacksOnlyLastCount(expected)) {
                accept.accept(call(index).accepted());
            } else if (kind.isPresent() && mayBe(index, Effect.FAILS_WHOLE) && outcome.isDeadlockWithoutCounts()) {
                leftOut.add(index);
                return compare(valid, leftOut);
            } else if (mayBe(index, Effect.OTHER_ERROR)
                    && outcome.meetsFailedTransaction()
                    && expected.failure() != null) {
                return judgeWithout(index, call(index).accepted());
            } else if (kind.isPresent() && index >= size() && failsOnlyInTransaction(valid, index, isRefused)) {
                accept.accept(Accepted.OPEN_AT_CLOSE);
                return Optional.empty();
            } else if (kind.isPresent()) {
                return found(Law.TRANSPARENT, kind.get(), valid, index + 1, "the bare driver has " + expected);
            }
        }
        if (!valid.contents.equals(bare.contents)) {
            // HikariCP commits at the close if it has not seen a write
            if (valid.contents.equals(runner.bare(sequence.withRollbacks(), isRefused).contents)) {
                accept.accept(Accepted.OPEN_AT_CLOSE);
                return compareReturns(valid, bare, isRefused);
            }
            String evidence = Tables.only(valid.contents, bare.contents) + ", but the bare driver leaves "
                    + Tables.only(bare.contents, valid.contents);
            return found(Law.TRANSPARENT, OTHER_DATA, valid, size(), evidence);
        }
        return compareReturns(valid, bare, isRefused);
    }

    /** HikariCP's close fails if it restores a mode during a transaction that it does not know of. */
    private boolean failsOnlyInTransaction(Run valid, int close, IntPredicate isRefused) {
        Run rolledBack = runner.bare(sequence.withRollbacks(), isRefused);
        return valid.outcomes.get(close).failure() == null
                && valid.contents.equals(rolledBack.contents)
                && rolledBack.outcomes.stream().skip(size()).allMatch(outcome -> outcome.failure() == null);
    }

    private Optional<Finding> compareReturns(Run valid, Run bare, IntPredicate isRefused) {
        if (bare.damage != null) {
            return Optional.empty(); // the program itself has broken its connection
        }
        if (valid.damage != null) {
            return found(Law.TRANSPARENT, BROKEN, valid, size(), valid.damage);
        }
        long transactions = count(valid, Returned::hasTransaction) - count(bare, Returned::hasTransaction);
        long manual = count(valid, Returned::isManual) - count(bare, Returned::isManual);
        if (transactions < 0 || manual < 0) {
            accept.accept(Accepted.OPEN_AT_CLOSE);
        }
        // some drivers report a transaction only in auto-commit
        boolean hasOtherSettings = !settings(valid).equals(settings(bare));
        if (hasOtherSettings && settings(valid).equals(settings(runner.bare(sequence.withRollbacks(), isRefused)))) {
            accept.accept(Accepted.OPEN_AT_CLOSE); // a setting of the open transaction ends with it
            hasOtherSettings = false;
        }
        if (manual > 0 || transactions + manual > 0 || hasOtherSettings) {
            String evidence = "the pool has " + valid.returned + ", but after the bare driver " + bare.returned;
            return found(Law.TRANSPARENT, OTHER_STATE, valid, size(), evidence);
        }
        return Optional.empty();
    }

    private static long count(Run run, Predicate<Returned> fact) {
        return run.returned.stream().filter(fact).count();
    }

    private static List<String> settings(Run run) {
        return run.returned.stream().map(Returned::settings).sorted().toList();
    }

    private Optional<Finding> closed() {
        Run stale = runner.stale(sequence);
        stale.accepted.forEach(accept);
        if (stale.breakdown != null) {
            return found(Law.CLOSED, BREAKDOWN, stale, stale.outcomes.size() + 1, stale.breakdown);
        }
        if (!stale.contents.equals(stale.frozen)) {
            String evidence =
                    Tables.only(stale.frozen, stale.contents) + " became " + Tables.only(stale.contents, stale.frozen);
            return found(Law.CLOSED, STALE_WRITE, stale, size(), evidence);
        }
        // a takeover may end a session after its last call, which the guard cannot notice
        if (stale.damage != null && sequence.startsStale()) {
            return found(Law.CLOSED, BROKEN, stale, size(), stale.damage);
        }
        if (stale.returned.stream().anyMatch(Returned::isManual)
                && !leavesManual(stale, 0)
                && !leavesManual(stale, 1)) {
            return found(Law.CLOSED, "a connection returns without auto-commit", stale, size(), stale.returned);
        }
        return Optional.empty();
    }

    /** Tells whether the program itself may have left auto-commit off. */
    private boolean leavesManual(Run run, int side) {
        boolean isManual = false;
        for (int index = 0; index < size(); index++) {
            if (sequence.steps().get(index).side() == side) {
                if (call(index).has(Trait.MANUAL) && call(index).topic() == Topic.TRANSACTIONS_AS_TEXT) {
                    return true; // the driver may miss this change, and then skips the next one
                }
                boolean turnsOn = call(index).has(Trait.AUTOMATIC)
                        && run.outcomes.get(index).failure() == null;
                isManual = call(index).has(Trait.MANUAL) || (isManual && !turnsOn);
            }
        }
        return isManual;
    }

    private Optional<Finding> found(Law law, String kind, Run run, int calls, Object evidence) {
        StringBuilder story = new StringBuilder("on " + sequence.setup());
        story.append(sequence.isFirstUse() ? ", with a new lease" : "");
        IntConsumer events = index -> {
            if (index > 0 && index == sequence.lock()) {
                story.append("\n      " + Vocabulary.LOCK);
            }
            if (law == Law.CLOSED && index == Math.max(sequence.lock(), sequence.takeover())) {
                story.append("\n      " + Vocabulary.TAKEOVER);
            }
        };
        IntStream.range(0, calls).forEach(index -> {
            events.accept(index);
            List<Step<S>> steps = sequence.steps();
            story.append("\n      ").append(index < size() ? steps.get(index) : "close()");
            story.append("  ->  ").append(index < run.outcomes.size() ? run.outcomes.get(index) : "no end");
        });
        events.accept(calls);
        return Optional.of(new Finding(law, kind, story + "\n      ! " + evidence, Math.min(calls, size())));
    }

    private boolean mayBe(int index, Effect effect) {
        return index < size() && call(index).mayBe(effect);
    }

    private Call<S> call(int index) {
        return sequence.steps().get(index).call();
    }

    private int size() {
        return sequence.steps().size();
    }
}
