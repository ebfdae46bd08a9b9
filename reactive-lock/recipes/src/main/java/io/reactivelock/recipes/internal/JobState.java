package io.reactivelock.recipes.internal;

import io.reactivelock.LockRequest;
import io.reactivelock.recipes.JobRun;
import io.reactivelock.spi.LockNotes;
import java.time.Instant;
import org.jspecify.annotations.Nullable;
import reactor.core.publisher.Mono;

/**
 * What an operator's tools show of a job. (I15)
 *
 * @param attempt the number of attempts that its latest period has had
 * @param nextAttempt from when that period is repeated unless the run completes, or null if it is final
 */
public record JobState(
        JobRun lastRun, int attempt, @Nullable Instant nextAttempt) {
    /** Completes empty if no job has run under the lock. The caller must limit the wait. */
    public static Mono<JobState> read(LockNotes notes, String lock) {
        return notes.read(lock)
                .mapNotNull(LastRun::parse)
                .flatMap(run -> notes.read(
                                PeriodRecord.noteOf(LockRequest.of(lock)).name())
                        .map(PeriodRecord::parse)
                        .map(record -> new JobState(
                                run,
                                record.attempt(),
                                run.outcome() == JobRun.Outcome.SUCCEEDED ? null : record.nextAttempt()))
                        .defaultIfEmpty(new JobState(run, 1, null)));
    }
}
