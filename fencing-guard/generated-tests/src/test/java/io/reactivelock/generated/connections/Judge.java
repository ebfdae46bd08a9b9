package io.reactivelock.generated.connections;

import io.reactivelock.generated.connections.Accepted.Effect;
import io.reactivelock.generated.connections.Call.Trait;
import io.reactivelock.generated.connections.Client.Returned;
import io.reactivelock.generated.connections.Finding.Law;
import io.reactivelock.generated.connections.Sequence.Step;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.IntPredicate;
import java.util.function.Predicate;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/** Applies a law to the runs of a sequence. */
final class Judge<S extends Side> {
    static final String STALE_WRITE = "a stale holder changes the data";
    static final String BREAKDOWN = "the run breaks down";

    /** A driver can hang by itself, as MariaDB's does after an error among several results. Nothing can be compared. */
    static final String OF_DRIVER = BREAKDOWN + " without the guard";

    private final Runner<S> runner;
    private final Sequence<S> sequence;
    private final Consumer<Accepted> accept;

    /** The outcomes under the valid lease. */
    private List<Outcome> outcomes = List.of();

    Judge(Runner<S> runner, Sequence<S> sequence, Consumer<Accepted> accept) {
        this.runner = runner;
        this.sequence = sequence;
        this.accept = accept;
    }

    Optional<Finding> apply(Law law) {
        return law == Law.TRANSPARENT ? transparent().flatMap(this::unlessOfOtherMode) : closed();
    }

    /** Judges the sequence again without its first call that may meet another mode. */
    private Optional<Finding> unlessOfOtherMode(Finding finding) {
        for (int index = 0; index < Math.min(finding.steps(), size()); index++) {
            if (meetsOtherMode(index, finding) || setsModeAfterFailure(index) || setsLevelOfFailedCommit(index)) {
                accept.accept(call(index).mayBe(Effect.OTHER_MODE) ? call(index).accepted() : Accepted.PENDING_MODE);
                return new Judge<>(runner, sequence.without(index, index + 1), accept).apply(Law.TRANSPARENT);
            }
        }
        return Optional.of(finding);
    }

    /** The guard's step has begun a transaction for the failed statement, where the bare driver may have begun none. */
    private boolean setsModeAfterFailure(int index) {
        List<Step<S>> steps = sequence.steps();
        Topic topic = call(index).topic();
        boolean lacksSavepoint = topic == Topic.SAVEPOINTS
                && !call(index).has(Trait.OPENS)
                && ofSameSide(index, 0, index).noneMatch(call -> call.has(Trait.OPENS));
        return (topic == Topic.MODES || topic == Topic.ISOLATION || lacksSavepoint)
                && IntStream.range(0, Math.min(index, outcomes.size()))
                        .filter(earlier ->
                                steps.get(earlier).side() == steps.get(index).side())
                        .anyMatch(earlier -> outcomes.get(earlier).failure() != null);
    }

    /** r2dbc-postgresql goes on reporting the level of a transaction whose commit has failed. */
    private boolean setsLevelOfFailedCommit(int index) {
        List<Step<S>> steps = sequence.steps();
        return call(index).topic() == Topic.ISOLATION
                && IntStream.range(index, Math.min(size(), outcomes.size()))
                        .filter(later ->
                                steps.get(later).side() == steps.get(index).side())
                        .anyMatch(later -> call(later).has(Trait.COMMITS)
                                && outcomes.get(later).failure() != null);
    }

    /** Tells whether a call is in the situation that its entry in the list describes. */
    private boolean meetsOtherMode(int index, Finding finding) {
        if (!call(index).mayBe(Effect.OTHER_MODE)) {
            return false;
        }
        boolean followsBegin = ofSameSide(index, 0, index).anyMatch(call -> call.has(Trait.OPENS));
        return switch (call(index).accepted()) {
            case AUTO_COMMIT_AS_TEXT ->
                followsBegin || ofSameSide(index, 0, size()).anyMatch(call -> call.topic() == Topic.TRANSACTIONS);
            case PENDING_MODE ->
                (call(index).has(Trait.OPENS) || call(index).has(Trait.SESSION_MODE))
                        // the server keeps the mode of a transaction that this switch has committed
                        ? ofSameSide(index, index + 1, Math.min(finding.steps(), size()))
                                        .anyMatch(call -> call.has(Trait.AUTOMATIC))
                                || (call(index).has(Trait.OPENS) && isManual(index) && followsStatement(index))
                        : meetsCheck(index, finding);
            // a driver that sends this switch fails at once if a stream is open
            default ->
                (call(index).topic() == Topic.SAVEPOINTS ? isManual(index) : followsBegin || isSkippedAfterError(index))
                        && (!call(index).has(Trait.AUTOMATIC) || index + 1 == finding.steps());
        };
    }

    /**
     * Tells whether a checked statement precedes the call that sets a mode, or follows it before the call that differs.
     * That call counts too if it has several statements, because the first can use up the mode.
     */
    private boolean meetsCheck(int index, Finding finding) {
        int last = Math.min(finding.steps() - 1, size());
        boolean looksBack = index == last || isManual(index);
        return (index < last && last < size() && call(last).has(Trait.SEVERAL))
                || Stream.concat(ofSameSide(index, looksBack ? 0 : index, index), ofSameSide(index, index + 1, last))
                        .anyMatch(call -> !call.has(Trait.BEGINS) && !call.has(Trait.OPENS));
    }

    /** A driver skips a begin only if the server has reported a transaction, which the guard's check then begins. */
    private boolean followsStatement(int index) {
        return ofSameSide(index, 0, index).anyMatch(call -> call.topic() != Topic.TRANSACTIONS);
    }

    private boolean isManual(int index) {
        return ofSameSide(index, 0, index).anyMatch(call -> call.has(Trait.MANUAL));
    }

    private boolean isSkippedAfterError(int index) {
        return sequence.setup().forgetsTransactionAtError()
                && outcomes.stream().limit(index).anyMatch(outcome -> outcome.failure() != null);
    }

    private Stream<Call<S>> ofSameSide(int index, int from, int to) {
        List<Step<S>> steps = sequence.steps();
        return IntStream.range(from, to)
                .mapToObj(steps::get)
                .filter(step -> step.side() == steps.get(index).side())
                .map(Step::call);
    }

    private Optional<Finding> transparent() {
        Run valid = runner.valid(sequence);
        outcomes = valid.outcomes;
        IntPredicate isRefused = index -> index < Math.min(size(), valid.outcomes.size())
                && call(index).mayBe(Effect.REFUSED)
                && valid.outcomes.get(index).isRefusal();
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
                accept.accept(call(index).accepted());
                continue;
            }
            Topic topic = index < size() ? call(index).topic() : Topic.TRANSACTIONS;
            Optional<String> kind = valid.outcomes.get(index).differenceFrom(expected, topic);
            if (kind.isPresent() && index < size() && call(index).mayBe(Effect.OTHER_ANSWER)) {
                accept.accept(call(index).accepted());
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
            return found(Law.TRANSPARENT, "other data at the end", valid, size(), evidence);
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
            return found(Law.TRANSPARENT, "the pool gets a broken connection", valid, size(), valid.damage);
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
            return found(Law.TRANSPARENT, "a connection returns in another state", valid, size(), evidence);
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
        if (stale.damage != null && sequence.takeover() == 0) {
            return found(Law.CLOSED, "the pool gets a broken connection", stale, size(), stale.damage);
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
        IntStream.range(0, calls).forEach(index -> {
            if (law == Law.CLOSED && index == sequence.takeover()) {
                story.append("\n      the next holder advances");
            }
            List<Step<S>> steps = sequence.steps();
            story.append("\n      ").append(index < size() ? steps.get(index) : "close()");
            story.append("  ->  ").append(index < run.outcomes.size() ? run.outcomes.get(index) : "no end");
        });
        return Optional.of(new Finding(law, kind, story + "\n      ! " + evidence, Math.min(calls, size())));
    }

    private Call<S> call(int index) {
        return sequence.steps().get(index).call();
    }

    private int size() {
        return sequence.steps().size();
    }
}
