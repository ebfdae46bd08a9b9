package io.reactivelock.generated.programs;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.api.Test;

class ShrinkerTest {
    @Test
    void keepsOnlyTheStepsThatTheFaultNeeds() {
        Step detached = step(Shape.DETACHED, step(Shape.SEQUENCE, step(Shape.HOP), step(Shape.HELD_WRITE)));
        Step work = step(Shape.SEQUENCE, step(Shape.WRITE), step(Shape.RETRY, detached), step(Shape.REMOTE));

        Program smallest = Shrinker.shrink(
                new Program("write", new ReactorStyle(), false, false, work),
                program -> hasDetachedWrite(program.work()));

        assertThat(smallest.work()).isEqualTo(step(Shape.DETACHED, step(Shape.WRITE)));
    }

    private static boolean hasDetachedWrite(Step step) {
        return step.shape() == Shape.DETACHED
                ? step.shapes().anyMatch(Shape::writes)
                : step.parts().stream().anyMatch(ShrinkerTest::hasDetachedWrite);
    }

    private static Step step(Shape shape, Step... parts) {
        return new Step(shape, Form.TEXT, Moment.NEXT_READ, ConnectionCall.BEGIN, List.of(parts));
    }
}
