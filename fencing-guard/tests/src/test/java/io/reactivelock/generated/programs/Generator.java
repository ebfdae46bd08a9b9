package io.reactivelock.generated.programs;

import java.util.Collections;
import java.util.List;
import java.util.SplittableRandom;
import java.util.function.Supplier;
import java.util.stream.Stream;

/** The source of the program of one seed. */
final class Generator {
    private static final int DEPTH = 4;

    private final SplittableRandom random;
    private final List<Form> forms;
    private final Style style;
    private final List<Shape> shapes;

    private Generator(long seed, Target target, String entryPoint) {
        random = new SplittableRandom(seed);
        forms = target.forms();
        style = oneOf(target.styles());
        shapes = Stream.of(Shape.values())
                .filter(shape -> style.has(shape) && target.allows(entryPoint, shape))
                .flatMap(shape -> Collections.nCopies(shape.weight(), shape).stream())
                .toList();
    }

    static Program program(long seed, Target target, String entryPoint) {
        return new Generator(seed, target, entryPoint).program(entryPoint);
    }

    private Program program(String entryPoint) {
        // most programs must reach their commit, so only some may interrupt their caller
        boolean interruptsCaller = chance(3);
        return new Program(entryPoint, style, random.nextBoolean(), random.nextBoolean(), block(0, interruptsCaller));
    }

    private Step block(int depth, boolean mayInterrupt) {
        List<Step> steps = Stream.generate(() -> mayInterrupt && chance(4) ? slowWrite() : step(depth, mayInterrupt))
                .limit(depth == 0 ? random.nextInt(2, 5) : random.nextInt(1, 3))
                .toList();
        return steps.size() == 1 ? steps.get(0) : step(Shape.SEQUENCE, steps);
    }

    private Step step(int depth, boolean mayInterrupt) {
        boolean mayNest = random.nextInt(DEPTH) >= depth;
        Shape shape = Stream.generate(() -> oneOf(shapes))
                .filter(each -> mayNest || each.parts() == Shape.Parts.NONE)
                .filter(each -> mayInterrupt || !each.interrupts())
                .findFirst()
                .orElseThrow();
        Supplier<Step> part = () -> block(depth + 1, mayInterrupt || shape.absorbsInterruptions());
        Step step = step(shape, Stream.generate(part).limit(shape.parts().count).toList());
        // without a fallback for most failures, few programs would commit
        return shape.fails() && !chance(3) ? step(Shape.FALLBACK, List.of(step, leaf(Shape.WRITE))) : step;
    }

    /** Returns a write behind a slow reply. Pure chance would seldom build one that survives a cancel. */
    private Step slowWrite() {
        Step slow = leaf(Shape.SLOW_REMOTE);
        Step write = random.nextBoolean()
                ? step(Shape.SEQUENCE, List.of(slow, leaf(Shape.WRITE)))
                : step(random.nextBoolean() ? Shape.EARLY_WRITE : Shape.SPLIT_WRITE, List.of(slow));
        Shape shield = oneOf(List.of(Shape.CACHE, Shape.FUTURE, Shape.NON_CANCELLABLE));
        return style.has(shield) ? step(shield, List.of(write)) : write;
    }

    private Step leaf(Shape shape) {
        return step(shape, List.of());
    }

    private boolean chance(int oneIn) {
        return random.nextInt(oneIn) == 0;
    }

    private Step step(Shape shape, List<Step> parts) {
        return new Step(
                shape, oneOf(forms), oneOf(List.of(Moment.values())), oneOf(List.of(ConnectionCall.values())), parts);
    }

    private <T> T oneOf(List<T> choices) {
        return choices.get(random.nextInt(choices.size()));
    }
}
