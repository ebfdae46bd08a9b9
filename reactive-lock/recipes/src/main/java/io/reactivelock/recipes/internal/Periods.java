package io.reactivelock.recipes.internal;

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
}
