package io.reactivelock.recipes.internal;

import java.time.Duration;

/** The two kinds of {@link ScheduledJob}, which differ in what they do if the store cannot record their periods. */
sealed interface JobKind {
    /**
     * A method that Spring or Quarkus triggers, or a call that names its period. It never runs without recording its period.
     *
     * @param isRetried whether an annotation retries it, so that a call may repeat a run that has failed on this
     *     instance
     */
    record Annotated(boolean isRetried) implements JobKind {}

    /**
     * A job of {@code LockedJob.every}, which also runs without a record.
     *
     * @param minimumHold how long each run keeps the lock, which is then all that separates two runs
     */
    record Every(Duration minimumHold) implements JobKind {}
}
