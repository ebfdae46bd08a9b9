package io.reactivelock.fencing.internal.cleanup;

import io.reactivelock.fencing.FencingGuardOptions;
import io.reactivelock.shared.internal.Texts;
import java.time.Duration;
import java.util.Objects;

/** Which fences a guard may delete. (E19) */
public final class CleanupRules {
    public static final Duration DEFAULT_AGE = Duration.ofDays(30);

    /** The tokens that count as microseconds since 1970, which cover the years 2001 to 2286. */
    public static final long MIN_TIMESTAMP = 1_000_000_000_000_000L;

    public static final long MAX_TIMESTAMP = 10 * MIN_TIMESTAMP;

    private static final String PROPERTY = "reactive-lock.fencing.cleanup-age";
    private static final Duration MIN_AGE = Duration.ofMinutes(1);
    private static final Duration MAX_AGE = Duration.ofDays(36_500);

    private CleanupRules() {}

    /** Returns whether a token comes from a clock. Any other source may start a new resource below a deleted token. */
    public static boolean isTimestamp(long token) {
        return token >= MIN_TIMESTAMP && token <= MAX_TIMESTAMP;
    }

    /** Rejects an age at which a fence could be deleted before its lease's first renewal refreshes it. */
    public static void requireAboveLeaseTime(Duration age, String source, Duration leaseTime) {
        if (!age.isZero() && age.compareTo(leaseTime) <= 0) {
            throw new IllegalArgumentException(PROPERTY + " must exceed the lease time of " + source + " ("
                    + Texts.duration(leaseTime) + "), but was " + Texts.duration(age)
                    + "; a holder cannot write once its fence is deleted");
        }
    }

    /** Rejects an application's own guard that would use the default age in place of the configured one. */
    public static void requireUsedBy(Duration age, String bean, FencingGuardOptions options) {
        if (options.cleanupAge().isEmpty() && !age.equals(DEFAULT_AGE)) {
            throw new IllegalArgumentException(PROPERTY + " is " + Texts.duration(age) + ", but your guard bean " + bean
                    + " would delete fences after " + Texts.duration(DEFAULT_AGE)
                    + ". Create it with FencingGuardOptions.defaults().cleanupAge(...)");
        }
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
