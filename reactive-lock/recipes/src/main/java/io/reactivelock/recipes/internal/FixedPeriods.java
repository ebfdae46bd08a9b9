package io.reactivelock.recipes.internal;

import io.reactivelock.shared.internal.Checks;
import java.time.Duration;

/** Periods that start at the multiples of an interval since the epoch, so that all instances agree on them. */
public record FixedPeriods(Duration interval) implements Periods {
    private static final long TIMER_JITTER_MILLIS = 100;

    public FixedPeriods {
        Checks.inRange("interval", interval, Duration.ofMillis(1), Duration.ofDays(365));
    }

    @Override
    public long startOf(long time) {
        return time - Math.floorMod(time, interval.toMillis());
    }

    @Override
    public long next(long time) {
        return startOf(time) + interval.toMillis();
    }

    /** A fixed-rate timer that fires around the boundary would otherwise hit one period twice and miss the next. */
    @Override
    public long earlyMargin(boolean hasRun) {
        return hasRun ? TIMER_JITTER_MILLIS : 0;
    }
}
