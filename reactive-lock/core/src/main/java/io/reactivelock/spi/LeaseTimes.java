package io.reactivelock.spi;

import io.reactivelock.shared.internal.Texts;
import java.time.Duration;
import java.util.Objects;

/**
 * The range of lease times that a backend supports. The client rejects other lease times at call time. Immutable and
 * thread-safe.
 *
 * @param shortest the shortest lease time
 * @param longest the longest lease time
 * @param unit the unit to which the backend rounds lease times up
 */
public record LeaseTimes(Duration shortest, Duration longest, Duration unit) {
    /**
     * Creates a range. The unit must be positive, and the shortest time must not exceed the longest.
     *
     * @param shortest the shortest lease time
     * @param longest the longest lease time
     * @param unit the unit to which the backend rounds lease times up
     */
    public LeaseTimes {
        Objects.requireNonNull(shortest, "shortest");
        Objects.requireNonNull(longest, "longest");
        Objects.requireNonNull(unit, "unit");
        if (unit.isNegative() || unit.isZero()) {
            throw new IllegalArgumentException(
                    "the unit of lease times must be positive, but was " + Texts.duration(unit));
        }
        if (shortest.compareTo(longest) > 0) {
            throw new IllegalArgumentException("the shortest lease time must be at most the longest ("
                    + Texts.duration(longest) + "), but was " + Texts.duration(shortest));
        }
    }

    /**
     * {@return whether a lease time is within this range}
     *
     * @param leaseTime the requested lease time
     */
    public boolean contain(Duration leaseTime) {
        return shortest.compareTo(leaseTime) <= 0 && leaseTime.compareTo(longest) <= 0;
    }

    /**
     * {@return the lease time, rounded up to a multiple of the unit}
     *
     * @param leaseTime the requested lease time
     */
    public Duration roundUp(Duration leaseTime) {
        long units = leaseTime.dividedBy(unit);
        Duration whole = unit.multipliedBy(units);
        return whole.equals(leaseTime) ? whole : whole.plus(unit);
    }
}
