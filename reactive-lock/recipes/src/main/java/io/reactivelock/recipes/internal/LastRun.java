package io.reactivelock.recipes.internal;

import io.reactivelock.Lease;
import io.reactivelock.LeaseLostException;
import io.reactivelock.LockRequest;
import io.reactivelock.recipes.JobRun;
import io.reactivelock.recipes.JobRun.Outcome;
import io.reactivelock.shared.internal.Texts;
import io.reactivelock.spi.LockNote;
import java.time.Duration;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import reactor.core.publisher.Mono;
import reactor.core.scheduler.Scheduler;

/**
 * Logs the runs of a job, and keeps the last one in the note of the job's lock. Thread-safe. (I6, I15)
 *
 * @param untilNextRun the milliseconds until the next run, which the note must outlast even for a monthly job
 */
public record LastRun(Notes notes, LockRequest request, String instance, Scheduler clock, LongSupplier untilNextRun) {
    private static final Duration KEPT = Duration.ofDays(30);
    private static final Pattern TEXT = Pattern.compile("([A-Z]+) (\\d+) (.*)", Pattern.DOTALL);

    /**
     * Returns null for a note that no job has written.
     *
     * @throws IllegalArgumentException if this release does not know the outcome
     */
    public static @Nullable JobRun parse(LockNote note) {
        Matcher text = TEXT.matcher(note.text());
        if (!text.matches()) {
            return null;
        }
        Outcome outcome = Outcome.valueOf(text.group(1));
        Duration duration = outcome == Outcome.UNFINISHED ? null : Duration.ofMillis(Long.parseLong(text.group(2)));
        return new JobRun(text.group(3), note.since(), outcome, duration);
    }

    public static Outcome outcome(@Nullable Throwable failure) {
        if (failure == null) {
            return Outcome.SUCCEEDED;
        }
        return failure instanceof LeaseLostException ? Outcome.LOST : Outcome.FAILED;
    }

    static boolean hasSucceeded(LockNote note) {
        return note.text().startsWith(Outcome.SUCCEEDED + " ");
    }

    /**
     * Call it only under the job's lock, because a running job is unfinished too.
     *
     * @param attempt the number of the attempt that is about to start
     */
    void warnIfUnfinished(LockNote note, int attempt) {
        Matcher text = TEXT.matcher(note.text());
        if (text.matches() && text.group(1).equals(Outcome.UNFINISHED.name())) {
            ScheduledJob.LOG.warn("Job '" + request.name() + "' never finished its previous run, which started at "
                    + note.since() + " on " + Texts.quoted(text.group(3))
                    + ". That process was killed or lost the lock store, and "
                    + (attempt == 1 ? "the run is not repeated" : "attempt " + attempt + " repeats the run"));
        }
    }

    Mono<Boolean> writeStart(Lease lease) {
        return notes.write(request, lease.token().value(), text(Outcome.UNFINISHED, 0), kept());
    }

    /** Writes the note of a run that may also start without one. Never fails. */
    public Mono<Void> tryWriteStart(Lease lease) {
        return notes.leave(request, lease.token().value(), text(Outcome.UNFINISHED, 0), kept());
    }

    public Run start(Lease lease) {
        ScheduledJob.LOG.info("Job '{}' starts on '{}'", request.name(), instance);
        return new Run(lease.token().value());
    }

    private String text(Outcome outcome, long millis) {
        return outcome + " " + millis + " " + instance;
    }

    private Duration kept() {
        return KEPT.plusMillis(untilNextRun.getAsLong());
    }

    /** A run that has started. */
    public final class Run {
        private final long startedNanos = clock.now(TimeUnit.NANOSECONDS);
        private final long token;

        private Run(long token) {
            this.token = token;
        }

        /** Logs the outcome, and returns the write of its note, which never fails. */
        public Mono<Void> end(Outcome outcome) {
            long millis = TimeUnit.NANOSECONDS.toMillis(clock.now(TimeUnit.NANOSECONDS) - startedNanos);
            ScheduledJob.LOG.info(
                    "Job '{}' ended after {}: {}", request.name(), Texts.duration(Duration.ofMillis(millis)), outcome);
            return notes.leaveEventually(request, token, text(outcome, millis), kept());
        }
    }
}
