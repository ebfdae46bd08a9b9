package io.reactivelock.generated.connections;

import io.r2dbc.spi.R2dbcException;
import io.reactivelock.generated.connections.Accepted.Effect;
import io.reactivelock.generated.connections.Call.Trait;
import io.reactivelock.generated.connections.Sequence.Step;
import java.util.List;
import java.util.Optional;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * The situations of the list in which a call meets another mode than on the bare driver.
 *
 * @param outcomes the outcomes under the valid lease
 */
record OtherModes<S extends Side>(Sequence<S> sequence, List<Outcome> outcomes, Finding finding) {
    private static final Pattern ENDING_TEXT = Pattern.compile("\\b(COMMIT|ROLLBACK)\\b");

    /** Returns the entry of the list by which a call can have caused the finding. */
    Optional<Accepted> metBy(int index) {
        if (call(index).has(Trait.NEEDS_AUTO_COMMIT) && getsHiddenTransaction(index)) {
            return Optional.of(Accepted.HIDDEN_PROCEDURE);
        }
        if (call(index).has(Trait.GOES_ON) && followsBegin(index)) {
            return Optional.of(Accepted.KEPT_OPEN);
        }
        if (meetsOtherMode(index)) {
            return Optional.of(call(index).accepted());
        }
        if (leavesAutoCommitOff(index)) {
            return Optional.of(Accepted.AUTO_COMMIT_AS_TEXT);
        }
        if (lacksSavepointAfterRollback(index)) {
            return Optional.of(Accepted.AUTO_COMMIT_AFTER_BEGIN);
        }
        if (asksForCountsAfterDeadlock(index)) {
            return Optional.of(Accepted.DIAGNOSTICS);
        }
        if (setsModeAfterFailure(index)) {
            return Optional.of(Accepted.EARLY_BEGIN);
        }
        return setsLevelThatDriverKeeps(index) ? Optional.of(Accepted.REPORTED_LEVEL) : Optional.empty();
    }

    /** Tells whether the bare driver drops a commit or a rollback, which the guard carries out as the program asks. */
    boolean isDroppedByBareDriver(int index) {
        return leavesAutoCommitOff(index)
                || (call(index).accepted() == Accepted.AUTO_COMMIT_AFTER_BEGIN
                        && call(index).topic() == Topic.TRANSACTIONS
                        && failure(index) == null
                        && isSkippedByDriver(index));
    }

    /** The procedure fails inside a transaction before it restores the mode, so the bare session stays manual. */
    private boolean leavesAutoCommitOff(int index) {
        return call(index).name().contains("switches_mode") && failure(index) != null && followsBegin(index);
    }

    private boolean getsHiddenTransaction(int index) {
        return sequence.setup().mayChangeSession()
                || ofSameSide(index, 0, index).anyMatch(call -> call.accepted() == Accepted.PENDING_MODE);
    }

    private boolean followsBegin(int index) {
        return ofSameSide(index, 0, index).anyMatch(call -> call.has(Trait.OPENS));
    }

    /** A text's savepoint begins no transaction on the bare session, so that driver ignores the end that follows. */
    private boolean lacksSavepointAfterRollback(int index) {
        return call(index).topic() == Topic.SAVEPOINTS
                && failsItself(index)
                && isManual(index)
                && ofSameSide(index, 0, index)
                        .dropWhile(call -> !call.name().contains("SAVEPOINT"))
                        .anyMatch(call -> call.topic() == Topic.TRANSACTIONS);
    }

    private boolean asksForCountsAfterDeadlock(int index) {
        return differsItself(index)
                && outcomes.get(index).isRefusal("has replaced ROW_COUNT()")
                && sameSide(index, 0, index).mapToObj(outcomes::get).anyMatch(Outcome::isDeadlock);
    }

    /** The guard's step has begun a transaction for the failed statement, where the bare driver may have begun none. */
    private boolean setsModeAfterFailure(int index) {
        Topic topic = call(index).topic();
        boolean hasBegun = sameSide(index, 0, index)
                .anyMatch(earlier -> call(earlier).has(Trait.OPENS) && failure(earlier) == null);
        boolean lacksSavepoint = topic == Topic.SAVEPOINTS && !call(index).has(Trait.OPENS) && !hasBegun;
        return (topic == Topic.MODES || topic == Topic.ISOLATION || lacksSavepoint)
                && failsItself(index)
                && sameSide(index, 0, index)
                        .anyMatch(earlier -> isManual(index)
                                ? failure(earlier) != null
                                : outcomes.get(earlier).isRefusal() && followsBegin(earlier));
    }

    /** An R2DBC driver goes on reporting the level of a transaction that has ended without its own commit. */
    private boolean setsLevelThatDriverKeeps(int index) {
        boolean showsLevel = finding.kind().equals(Judge.OTHER_STATE)
                || finding.kind().equals(Outcome.OTHER_VALUES + Topic.ISOLATION);
        return call(index).topic() == Topic.ISOLATION
                && showsLevel
                && sequence.setup() instanceof R2dbcSetup
                && sameSide(index, index, size())
                        .anyMatch(
                                later -> ENDING_TEXT.matcher(call(later).name()).find()
                                        || (call(later).has(Trait.COMMITS)
                                                && failure(later) instanceof R2dbcException));
    }

    /** Tells whether a call is in the situation that its entry in the list describes. */
    private boolean meetsOtherMode(int index) {
        if (!call(index).mayBe(Effect.OTHER_MODE)) {
            return false;
        }
        return switch (call(index).accepted()) {
            case AUTO_COMMIT_AS_TEXT ->
                (followsBegin(index) && call(index).has(Trait.MANUAL))
                        || ofSameSide(index, 0, size()).anyMatch(call -> call.topic() == Topic.TRANSACTIONS);
            case PENDING_MODE ->
                (call(index).has(Trait.OPENS) || call(index).has(Trait.SESSION_MODE))
                        // the server keeps the mode of a transaction that this switch has committed
                        ? ofSameSide(index, index + 1, Math.min(finding.steps(), size()))
                                        .anyMatch(call -> call.has(Trait.AUTOMATIC))
                                || (call(index).has(Trait.OPENS) && isManual(index) && followsStatement(index))
                        : meetsCheck(index);
            case EARLY_BEGIN -> isManual(index) && failsItself(index);
            default -> {
                boolean differsAfterBegin = followsBegin(index) && differsItself(index);
                if (call(index).topic() != Topic.SAVEPOINTS) {
                    yield differsAfterBegin || isSkippedByDriver(index);
                }
                yield sequence.setup() instanceof R2dbcSetup ? isManual(index) : differsAfterBegin && !isManual(index);
            }
        };
    }

    /**
     * Tells whether a checked statement precedes the call that sets a mode, or follows it before the call that differs.
     * That call counts too if it has several statements, because the first can use up the mode.
     */
    private boolean meetsCheck(int index) {
        int last = Math.min(finding.steps() - 1, size());
        boolean looksBack = index == last || isManual(index);
        boolean hasSeveral =
                last < size() && (call(last).has(Trait.SEVERAL) || call(last).topic() == Topic.PROCEDURES);
        return (index < last && hasSeveral)
                || Stream.concat(ofSameSide(index, looksBack ? 0 : index, index), ofSameSide(index, index + 1, last))
                        .anyMatch(call -> !call.has(Trait.BEGINS) && !call.has(Trait.OPENS));
    }

    /** A driver skips a begin only if the server has reported a transaction, which the guard's check then begins. */
    private boolean followsStatement(int index) {
        return ofSameSide(index, 0, index).anyMatch(call -> call.topic() != Topic.TRANSACTIONS);
    }

    private boolean isManual(int index) {
        return sequence.setup().isManual() || ofSameSide(index, 0, index).anyMatch(call -> call.has(Trait.MANUAL));
    }

    private boolean differsItself(int index) {
        return index + 1 == finding.steps() && !finding.isOfEnd();
    }

    private boolean failsItself(int index) {
        return differsItself(index) && failure(index) != null;
    }

    private Throwable failure(int index) {
        return outcomes.get(index).failure();
    }

    /** MariaDB's driver learns of a transaction only at the end of the result that has begun it. */
    private boolean isSkippedByDriver(int index) {
        boolean followsCursor = call(index).topic() == Topic.TRANSACTIONS
                && ofSameSide(index, 0, index).anyMatch(call -> call.topic() == Topic.CURSORS && call.has(Trait.OPENS));
        return followsCursor
                || (sequence.setup().forgetsTransactionAtError()
                        && outcomes.stream().limit(index).anyMatch(outcome -> outcome.failure() != null));
    }

    private Stream<Call<S>> ofSameSide(int index, int from, int to) {
        return sameSide(index, from, to).mapToObj(this::call);
    }

    private IntStream sameSide(int index, int from, int to) {
        List<Step<S>> steps = sequence.steps();
        return IntStream.range(from, to)
                .filter(other -> steps.get(other).side() == steps.get(index).side());
    }

    private Call<S> call(int index) {
        return sequence.steps().get(index).call();
    }

    private int size() {
        return sequence.steps().size();
    }
}
