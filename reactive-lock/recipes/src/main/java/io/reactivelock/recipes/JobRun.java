package io.reactivelock.recipes;

import java.time.Duration;
import java.time.Instant;
import org.jspecify.annotations.Nullable;

/**
 * One run of a {@link LockedJob}.
 *
 * @param instance the name of the instance that ran the job
 * @param started the start time, by the server's clock
 * @param outcome how the run ended
 * @param duration how long the run took, or null if it is unfinished
 */
public record JobRun(
        String instance,
        Instant started,
        Outcome outcome,
        @Nullable Duration duration) {
    /** The outcome of a run. */
    public enum Outcome {
        /** The run is still going, or its process died. */
        UNFINISHED,
        /** The work completed. */
        SUCCEEDED,
        /** The work failed. */
        FAILED,
        /** The subscriber cancelled the run. */
        CANCELLED,
        /** The lease was lost and the work cancelled, because {@code maxHold} ended or the backend was unreachable. */
        LOST
    }
}
