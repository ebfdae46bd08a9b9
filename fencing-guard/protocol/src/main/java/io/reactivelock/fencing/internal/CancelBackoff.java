package io.reactivelock.fencing.internal;

import java.time.Duration;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;

/**
 * The times at which a request to stop a statement is repeated. Each request opens a connection, and the statement of a
 * dead connection never reports its end, so the pauses grow.
 */
public final class CancelBackoff {

    private static final int BEFORE_DOUBLING = 3;
    private static final int MOST_DOUBLINGS = 6;

    private CancelBackoff() {}

    /** Emits after each pause, without an end. A pause begins when the subscriber asks for the next value. */
    public static Flux<Long> after(Duration firstPause) {
        return Flux.range(0, Integer.MAX_VALUE)
                .concatMap(
                        done -> Mono.delay(
                                firstPause.multipliedBy(1L << Math.min(done / BEFORE_DOUBLING, MOST_DOUBLINGS))),
                        0);
    }
}
