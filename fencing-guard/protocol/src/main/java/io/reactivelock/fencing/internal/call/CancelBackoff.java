package io.reactivelock.fencing.internal.call;

import java.time.Duration;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;

/**
 * The exponential backoff between requests to cancel a statement, for {@code StatementCanceller} and the JDBC wrapper.
 * Each request opens a connection, and a statement on a dead connection never reports its end, so the delays grow.
 */
public final class CancelBackoff {

    private static final int ATTEMPTS_PER_DELAY = 3;
    private static final int MAX_DOUBLINGS = 6;

    private CancelBackoff() {}

    /**
     * Emits endlessly on the parallel scheduler. Each delay begins when the subscriber requests the next value. The
     * delay doubles after every three values, up to 64 times the first. Each value is zero.
     */
    public static Flux<Long> after(Duration firstDelay) {
        return Flux.range(0, Integer.MAX_VALUE)
                .concatMap(
                        done -> Mono.delay(
                                firstDelay.multipliedBy(1L << Math.min(done / ATTEMPTS_PER_DELAY, MAX_DOUBLINGS))),
                        0);
    }
}
