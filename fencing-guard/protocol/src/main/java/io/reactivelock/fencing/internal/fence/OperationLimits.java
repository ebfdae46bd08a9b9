package io.reactivelock.fencing.internal.fence;

import io.reactivelock.shared.internal.Checks;
import io.reactivelock.shared.internal.Texts;
import java.time.Duration;
import java.util.Objects;

/**
 * The limits of operations that run once. They are the same on every database. Each method throws
 * {@link IllegalArgumentException} for a value outside its limit. Thread-safe.
 */
public final class OperationLimits {
    /** As hexadecimal text, this much ASCII fits the 16 MiB that MariaDB accepts in one packet by default. */
    private static final int LONGEST_RESULT = 8_000_000;

    /** Older than any row. A much longer interval leaves the range of a timestamp, which is an error. */
    private static final Duration OLDEST = Duration.ofDays(365_000);

    private OperationLimits() {}

    /**
     * Checks the wait for a running attempt.
     *
     * @param value at least 1 ms, and shorter than the reply timeout
     * @param replyTimeout the reply timeout
     */
    public static void requireMaxWait(Duration value, Duration replyTimeout) {
        Objects.requireNonNull(value, "max wait");
        if (value.compareTo(Duration.ofMillis(1)) < 0 || value.compareTo(replyTimeout) >= 0) {
            throw new IllegalArgumentException("max wait must be at least 1 ms and shorter than the reply timeout ("
                    + Texts.duration(replyTimeout) + "), but was " + Texts.duration(value));
        }
    }

    /**
     * Checks a limit for results.
     *
     * @param value 1 to 8,000,000 characters
     */
    public static void requireMaxResult(int value) {
        Checks.inRange("max result", value, 1, LONGEST_RESULT);
    }

    /**
     * Checks the length of a result, and returns that result.
     *
     * @param result the result to store
     * @param maxResult the most characters of the result
     */
    public static String requireResult(String result, int maxResult) {
        if (result.length() > maxResult) {
            throw new IllegalArgumentException("result must have at most " + maxResult + " characters, but had "
                    + result.length() + "; store it in your own table");
        }
        return result;
    }

    /**
     * Converts the age of operations to delete. Rounds up, so that no operation is deleted early.
     *
     * @param age at least 1 second
     * @return the age in whole seconds
     */
    public static long ageInSeconds(Duration age) {
        requireAge(age);
        return (age.compareTo(OLDEST) > 0 ? OLDEST : age.plusNanos(999_999_999)).toSeconds();
    }

    private static void requireAge(Duration age) {
        if (age.toSeconds() < 1) {
            throw new IllegalArgumentException("age must be at least 1 second, but was " + Texts.duration(age));
        }
    }
}
