package io.reactivelock.internal;

import java.time.Duration;
import java.util.function.LongUnaryOperator;
import org.jspecify.annotations.Nullable;

/**
 * The delays between attempts. Without a queue they grow exponentially up to a cap, with full jitter (Brooker,
 * "Exponential Backoff And Jitter"). With a queue, an attempt only covers a lost signal, and the backend sets the delay.
 * In both cases an attempt follows just after the current holder's lease would expire. (F1, F2)
 */
final class BackOff {
    private final long minNanos;
    private final long maxNanos;
    private final LongUnaryOperator random;

    /**
     * @param random returns a number from zero to below its argument
     */
    BackOff(Duration min, Duration max, LongUnaryOperator random) {
        minNanos = min.toNanos();
        maxNanos = max.toNanos();
        this.random = random;
    }

    long polling(int attempt) {
        // A larger shift would overflow.
        long bound =
                attempt >= Long.numberOfLeadingZeros(minNanos) - 1 ? maxNanos : Math.min(maxNanos, minNanos << attempt);
        return random(bound);
    }

    long polling(int attempt, @Nullable Duration remaining) {
        return Math.min(polling(attempt), afterExpiry(remaining));
    }

    long queued(Duration checkAfter, @Nullable Duration remaining) {
        long check = Durations.nanos(checkAfter);
        return Math.min(check - random(check / 4 + 1), afterExpiry(remaining));
    }

    /** Lengthens the delay by up to a thirty-second, so that nearby attempts coincide and share one request. */
    static long together(long now, long delay) {
        long step = Math.max(1, Long.highestOneBit(delay) >> 5);
        return delay + (-(now + delay) & (step - 1));
    }

    private long afterExpiry(@Nullable Duration remaining) {
        return remaining == null ? Long.MAX_VALUE : Durations.nanos(remaining) + random(minNanos);
    }

    private long random(long bound) {
        return random.applyAsLong(bound) + 1;
    }
}
