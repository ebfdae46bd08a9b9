package io.reactivelock.generated;

import java.time.Duration;
import java.util.stream.LongStream;

/**
 * The seeds of a run. Each seed belongs to one pair, so that a seed alone repeats a failure.
 *
 * @param limit the time after which a run stops before its last seed
 */
public record Seeds(long first, long count, Duration limit) {
    private static final long NO_LIMIT = Duration.ofDays(365).toMinutes();

    /** Reads the count from the given property, and the rest from {@code reactivelock.seed} and {@code .minutes}. */
    public static Seeds fromProperties(String countProperty, long defaultCount) {
        return new Seeds(
                Long.getLong("reactivelock.seed", 0),
                Long.getLong(countProperty, defaultCount),
                Duration.ofMinutes(Long.getLong("reactivelock.minutes", NO_LIMIT)));
    }

    /** Returns the same seeds in every run. */
    public static Seeds fixed(long count) {
        return new Seeds(0, count, Duration.ofMinutes(NO_LIMIT));
    }

    /** Returns the position of a seed among the seeds of its pair. */
    public static long round(long seed) {
        return Math.floorDiv(seed, Pair.ALL.size());
    }

    public LongStream of(Pair pair) {
        long start = System.nanoTime();
        int pairs = Pair.ALL.size();
        return LongStream.iterate(
                first + Math.floorMod(pair.position() - first, pairs),
                seed -> seed < first + count && System.nanoTime() - start < limit.toNanos(),
                seed -> seed + pairs);
    }
}
