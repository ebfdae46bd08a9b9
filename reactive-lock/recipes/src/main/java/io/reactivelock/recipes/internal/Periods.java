package io.reactivelock.recipes.internal;

import java.time.Duration;

/** The periods of a job. Each starts at a scheduled time and ends at the next one. Times are epoch milliseconds. */
public interface Periods {
    /** Returns the latest scheduled time that is not after the given time. */
    long startOf(long time);

    /** Returns the first scheduled time after the given time. */
    long next(long time);

    /**
     * Returns how many milliseconds before the end of a period a trigger counts as an early trigger of the next one.
     *
     * @param hasRun whether the job has run in the period that is about to end
     */
    long earlyMargin(boolean hasRun);

    /** Returns the start of the period to which a trigger at the given time belongs. It is later for an early one. */
    default long ofTrigger(long time, boolean hasRun) {
        long start = startOf(time);
        long end = next(time);
        return end - time <= Math.min(earlyMargin(hasRun), (end - start) / 10) ? end : start;
    }

    /** Returns how long the store keeps a note about the period with the given start. */
    default Duration retention(long start) {
        return Duration.ofDays(400).plusMillis(next(start) - start);
    }
}
