package io.reactivelock.internal;

import java.math.BigDecimal;
import java.time.Duration;
import java.util.Objects;

/** Checks durations, converts them to nanoseconds, and formats them for messages. */
public final class Durations {
    /** The longest duration. Sums of a few such durations in nanoseconds cannot overflow. */
    public static final Duration MAX = Duration.ofDays(365);

    private Durations() {}

    public static Duration require(String name, Duration value, Duration min) {
        Objects.requireNonNull(value, name);
        if (value.compareTo(min) < 0 || value.compareTo(MAX) > 0) {
            String from = min.toNanos() == 1 ? "positive and at most " : "between " + text(min) + " and ";
            throw new IllegalArgumentException(name + " must be " + from + text(MAX) + ", but was " + text(value));
        }
        return value;
    }

    /** Converts a duration that a backend reported, limited to {@link #MAX}. */
    public static long nanos(Duration value) {
        return value.compareTo(MAX) < 0 ? value.toNanos() : MAX.toNanos();
    }

    /** Returns the largest unit that is exact, such as {@code 250ms}, {@code 9.1s}, {@code 14m} or {@code 365 days}. */
    public static String text(Duration value) {
        long seconds = value.getSeconds();
        if (seconds != 0 && value.getNano() == 0 && seconds % 60 == 0) {
            return wholeMinutes(seconds / 60);
        }
        BigDecimal exact = BigDecimal.valueOf(seconds).add(BigDecimal.valueOf(value.getNano(), 9));
        return exact.abs().compareTo(BigDecimal.ONE) >= 0 ? plain(exact) + "s" : plain(exact.movePointRight(3)) + "ms";
    }

    private static String wholeMinutes(long minutes) {
        if (minutes % 60 != 0) {
            return minutes + "m";
        }
        long hours = minutes / 60;
        return hours > 24 && hours % 24 == 0 ? hours / 24 + " days" : hours + "h";
    }

    private static String plain(BigDecimal value) {
        return value.stripTrailingZeros().toPlainString();
    }
}
