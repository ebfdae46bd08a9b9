package io.reactivelock.generated.programs;

import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** A node of a program. The shape decides which of the form, the moment and the call apply. */
record Step(Shape shape, Form form, Moment moment, ConnectionCall call, List<Step> parts) {
    Step part(int index) {
        return parts.get(index);
    }

    Step with(Shape otherShape, List<Step> otherParts) {
        return new Step(otherShape, form, moment, call, otherParts);
    }

    /** Returns the shapes of this step and of all steps below it. */
    Stream<Shape> shapes() {
        return Stream.concat(Stream.of(shape), parts.stream().flatMap(Step::shapes));
    }

    boolean beginsWith(Shape first) {
        return shape == Shape.SEQUENCE ? part(0).beginsWith(first) : shape == first;
    }

    int size() {
        return 1 + parts.stream().mapToInt(Step::size).sum();
    }

    @Override
    public String toString() {
        return shape
                + (shape.writes() ? " " + form : "")
                + (shape.waitsForMoment() ? " until " + moment : "")
                + (shape == Shape.CONNECTION_CALL ? " " + call : "")
                + "\n"
                + parts.stream().map(part -> part.toString().indent(2)).collect(Collectors.joining());
    }
}
