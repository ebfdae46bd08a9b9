package io.reactivelock.fencing.internal;

import java.time.Duration;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;

/**
 * The times at which a request to stop a statement is repeated. Each request opens a connection, and the statement of a
 * dead connection never reports its end, so the pauses grow.
 */
public final class CancelBackoff {

    private static final int ATTEMPTS_PER_DELAY = 3;
    private static final int MAX_DOUBLINGS = 6;

    private CancelBackoff() {}

    /** Emits after each pause, without an end. A pause begins when the subscriber asks for the next value. */
    public static Flux<Long> after(Duration firstDelay) {
        return Flux.range(0, Integer.MAX_VALUE)
                .concatMap(
                        done -> Mono.delay(
                                firstDelay.multipliedBy(1L << Math.min(done / ATTEMPTS_PER_DELAY, MAX_DOUBLINGS))),
                        0);
    }
}
