package io.reactivelock.generated.programs;

import io.reactivelock.generated.Reduction;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.function.Predicate;
import java.util.stream.IntStream;

/** Reduces a failing program until the removal of any further step makes it pass. */
final class Shrinker {
    /** A fault can depend on a race between the guard and the work. */
    private static final int TRIALS = 3;

    private Shrinker() {}

    static Program shrink(Program failing, Predicate<Program> fails) {
        return Reduction.simplest(
                failing,
                program -> smaller(program.work()).stream()
                        .sorted(Comparator.comparingInt(Step::size))
                        .map(program::with)
                        .toList(),
                candidate -> IntStream.range(0, TRIALS).anyMatch(trial -> fails.test(candidate)));
    }

    private static List<Step> smaller(Step step) {
        List<Step> candidates = new ArrayList<>(step.parts());
        if (step.shape().writes() && step.shape() != Shape.WRITE) {
            candidates.add(step.with(Shape.WRITE, List.of()));
        }
        for (int index = 0; index < step.parts().size(); index++) {
            if (step.parts().size() > 2) {
                List<Step> fewer = new ArrayList<>(step.parts());
                fewer.remove(index);
                candidates.add(step.with(step.shape(), fewer));
            }
            for (Step part : smaller(step.part(index))) {
                List<Step> parts = new ArrayList<>(step.parts());
                parts.set(index, part);
                candidates.add(step.with(step.shape(), parts));
            }
        }
        return candidates;
    }
}
