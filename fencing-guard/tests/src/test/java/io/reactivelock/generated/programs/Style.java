package io.reactivelock.generated.programs;

import reactor.core.publisher.Mono;

/** A library for asynchronous code, in which a program is written. */
interface Style {
    boolean has(Shape shape);

    /**
     * Returns a step, written with this library's operators.
     *
     * @param interrupt makes the surrounding code give up on the step
     */
    Mono<Void> run(Step step, Leaves leaves, Runnable interrupt);
}
