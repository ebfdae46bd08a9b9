package io.reactivelock.generated.connections;

import java.util.ArrayList;
import java.util.List;
import java.util.function.IntUnaryOperator;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * A program on one or two connections.
 *
 * @param isFirstUse whether the lease is new, so that the sequence itself advances the fence
 * @param lock the number of steps before the program takes its lock
 * @param takeover the number of steps that start before the next holder's advance; up to {@code lock}, the holder is
 *     stale from the start
 */
record Sequence<S extends Side>(Setup<S> setup, boolean isFirstUse, int lock, int takeover, List<Step<S>> steps) {
    record Step<S>(int side, Call<S> call) {
        @Override
        public String toString() {
            return (side == 0 ? "a: " : "b: ") + Side.sql(call.name(), side).replace("\n", "\\n");
        }
    }

    Sequence<S> without(int from, int to) {
        List<Step<S>> fewer = new ArrayList<>(steps);
        fewer.subList(from, to).clear();
        IntUnaryOperator moved = position -> position - Math.max(0, Math.min(position, to) - from);
        return new Sequence<>(setup, isFirstUse, moved.applyAsInt(lock), moved.applyAsInt(takeover), fewer);
    }

    boolean startsStale() {
        return takeover <= lock;
    }

    /** Returns the simpler sequences, with the boldest cuts first. */
    List<Sequence<S>> simpler(Setup<S> plainest) {
        int size = steps.size();
        return Stream.of(
                        size < 4 ? Stream.<Sequence<S>>of() : Stream.of(without(size / 2, size), without(0, size / 2)),
                        IntStream.range(0, size).mapToObj(index -> without(size - index - 1, size - index)),
                        Stream.of(
                                new Sequence<>(setup, false, lock, takeover, steps),
                                new Sequence<>(setup, isFirstUse, 0, takeover, steps),
                                new Sequence<>(plainest, isFirstUse, lock, takeover, steps)))
                .flatMap(candidates -> candidates)
                .filter(candidate -> !candidate.equals(this))
                .toList();
    }

    /** Returns this sequence with a rollback on each of its connections at the end. */
    Sequence<S> withRollbacks() {
        Call<S> rollback = Call.of(Topic.TRANSACTIONS, "roll back", Side::rollBack);
        Stream<Step<S>> ends = steps.stream().map(Step::side).distinct().map(side -> new Step<>(side, rollback));
        return new Sequence<>(
                setup,
                isFirstUse,
                lock,
                takeover,
                Stream.concat(steps.stream(), ends).toList());
    }

    boolean changesSettings() {
        return steps.stream().anyMatch(step -> step.call.topic().changesSettings());
    }
}
