package io.reactivelock.internal;

import io.reactivelock.shared.internal.Texts;
import java.time.Duration;
import java.util.Objects;

/** Checks the durations of the engine, and converts them to nanoseconds. */
public final class Durations {
    /** The longest duration. Sums of a few such durations in nanoseconds cannot overflow. */
    public static final Duration MAX = Duration.ofDays(365);

    private Durations() {}

    public static Duration require(String name, Duration value, Duration min) {
        Objects.requireNonNull(value, name);
        if (value.compareTo(min) < 0 || value.compareTo(MAX) > 0) {
            String from = min.toNanos() == 1 ? "positive and at most " : "between " + Texts.duration(min) + " and ";
            throw new IllegalArgumentException(
                    name + " must be " + from + Texts.duration(MAX) + ", but was " + Texts.duration(value));
        }
        return value;
    }

    /** Converts a duration that a backend reported, limited to {@link #MAX}. */
    public static long nanos(Duration value) {
        return value.compareTo(MAX) < 0 ? value.toNanos() : MAX.toNanos();
    }
}
