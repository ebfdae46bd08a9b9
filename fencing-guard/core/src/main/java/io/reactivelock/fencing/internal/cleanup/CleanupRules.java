package io.reactivelock.fencing.internal.cleanup;

import io.reactivelock.shared.internal.Texts;
import java.time.Duration;
import java.util.Objects;

/** Which fences a guard may delete. (E19) */
public final class CleanupRules {
    public static final Duration DEFAULT_AGE = Duration.ofDays(30);

    /** The tokens that count as microseconds since 1970, which cover the years 2001 to 2286. */
    public static final long MIN_TIMESTAMP = 1_000_000_000_000_000L;

    public static final long MAX_TIMESTAMP = 10 * MIN_TIMESTAMP;

    private static final Duration MIN_AGE = Duration.ofMinutes(1);
    private static final Duration MAX_AGE = Duration.ofDays(36_500);

    private CleanupRules() {}

    /** Returns whether a token comes from a clock. Any other source may start a new resource below a deleted token. */
    public static boolean isTimestamp(long token) {
        return token >= MIN_TIMESTAMP && token <= MAX_TIMESTAMP;
    }

    /** Rejects an age that probably has the wrong unit. */
    public static void requireAge(Duration age) {
        Objects.requireNonNull(age, "age");
        if (age.compareTo(MIN_AGE) < 0 || age.compareTo(MAX_AGE) > 0) {
            throw new IllegalArgumentException("age must be 1 minute to 36500 days, and longer than any lease time,"
                    + " but was " + Texts.duration(age));
        }
    }
}
