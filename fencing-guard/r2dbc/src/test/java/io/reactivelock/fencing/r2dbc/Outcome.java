package io.reactivelock.fencing.r2dbc;

import static io.reactivelock.Waiting.PATIENCE;

import java.util.List;
import java.util.Objects;
import org.reactivestreams.Publisher;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Signal;
import reactor.test.StepVerifier;

/**
 * Records the signals of a publisher for a {@link StepVerifier}. A verifier that subscribes directly polls for the next
 * signal every few microseconds, which takes CPU time from parallel tests.
 */
public final class Outcome {
    private Outcome() {}

    /**
     * Subscribes, waits until the publisher has ended, and returns the verifier of its signals.
     *
     * @param publisher a publisher that ends without a cancel
     * @throws IllegalStateException if it has not ended within {@link io.reactivelock.Waiting#PATIENCE}
     */
    public static <T> StepVerifier.FirstStep<T> of(Publisher<T> publisher) {
        List<Signal<T>> signals =
                Flux.from(publisher).materialize().collectList().block(PATIENCE);
        return StepVerifier.create(
                Flux.fromIterable(Objects.requireNonNull(signals)).dematerialize());
    }
}
