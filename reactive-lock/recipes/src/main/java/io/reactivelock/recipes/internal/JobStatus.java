package io.reactivelock.recipes.internal;

import io.reactivelock.LockObserver;
import io.reactivelock.LockObserver.JobOutcome;
import io.reactivelock.LockRequest;
import io.reactivelock.spi.LockNote;
import java.time.Duration;
import java.time.Instant;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import reactor.core.Disposable;
import reactor.core.Disposables;
import reactor.core.publisher.Mono;

/**
 * What observers know about a job. Its last success is a note whose token is the period, so that it is the same on all
 * instances and survives their restarts. Until the first success, the note says since when the job has been expected to
 * run. The store is read only for an observer that asks. Thread-safe. (I15)
 */
final class JobStatus implements LockObserver.ObservedJob {
    private static final String SCHEDULED = "SCHEDULED";
    private static final String SUCCEEDED = "SUCCEEDED";
    private static final long BEFORE_ANY_PERIOD = 1;
    private static final Duration REFRESH_INTERVAL = Duration.ofSeconds(10);

    private final ScheduledJob job;
    private final LockRequest note;
    private final AtomicReference<@Nullable LockNote> known = new AtomicReference<>();
    private final AtomicInteger registrations = new AtomicInteger();
    private final AtomicLong nextRefreshNanos;

    JobStatus(ScheduledJob job) {
        this.job = job;
        this.note = Notes.prefixed("reactive-lock:success:", job.request);
        this.nextRefreshNanos = new AtomicLong(job.clock.now(TimeUnit.NANOSECONDS));
    }

    Disposable register() {
        registrations.incrementAndGet();
        report(observer -> observer.jobScheduled(this));
        return Disposables.composite(registrations::decrementAndGet);
    }

    void count(JobOutcome outcome) {
        report(observer -> observer.jobEnded(this, outcome));
    }

    /** Remembers a success, and returns the write of its note, which never fails. */
    Mono<Void> succeeded(long period) {
        remember(new LockNote(period, now(), SUCCEEDED));
        return job.notes.leaveEventually(note, period, SUCCEEDED, job.periods.retention(period));
    }

    String noteName() {
        return note.name();
    }

    @Override
    public String name() {
        return job.hasGivenPeriod() ? group() : job.request.name(); // there can be very many names
    }

    @Override
    public String group() {
        return job.request.group();
    }

    @Override
    public Optional<Instant> lastSuccess() {
        return current().filter(JobStatus::isSuccess).map(LockNote::since);
    }

    @Override
    public Optional<Instant> due() {
        return current().map(this::dueAfter);
    }

    private Instant dueAfter(LockNote last) {
        long due = job.periods.next(last.since().toEpochMilli());
        // The instance's clock was ahead of the store's, or the schedule has changed and this time was never triggered.
        if (isSuccess(last) && (due == last.token() || job.periods.startOf(last.token()) != last.token())) {
            due = job.periods.next(due);
        }
        // A framework's fixed rate counts from startup, so its trigger can come at any time of a period.
        boolean isDueAtPeriodEnd = job.kind instanceof JobKind.Annotated && job.periods instanceof FixedPeriods;
        return Instant.ofEpochMilli(isDueAtPeriodEnd ? job.periods.next(due) : due);
    }

    private Optional<LockNote> current() {
        if (registrations.get() == 0) {
            return Optional.empty();
        }
        long now = job.clock.now(TimeUnit.NANOSECONDS);
        long next = nextRefreshNanos.get();
        if (now - next >= 0 && nextRefreshNanos.compareAndSet(next, now + REFRESH_INTERVAL.toNanos())) {
            refresh();
        }
        return Optional.ofNullable(known.get());
    }

    private void refresh() {
        LockNote last = known.get();
        long period = job.periods.startOf(job.now());
        if (job.locks.notes().isEmpty()) {
            remember(new LockNote(BEFORE_ANY_PERIOD, now(), SCHEDULED));
        } else if (last == null || last.token() != period) {
            Mono<LockNote> read = job.notes.read(note);
            read.switchIfEmpty(job.notes
                            .write(note, BEFORE_ANY_PERIOD, SCHEDULED, job.periods.retention(period))
                            .then(read))
                    .subscribe(
                            this::remember,
                            e -> ScheduledJob.LOG.debug("Could not read the last success of job '" + name() + "'", e));
        }
    }

    private void remember(LockNote next) {
        known.updateAndGet(last -> last == null || isNewer(next, last) ? next : last);
    }

    /** The periods decide, unless a wrong clock has recorded one in the future. */
    private static boolean isNewer(LockNote next, LockNote last) {
        return isSuccess(next) && (next.token() > last.token() || next.since().isAfter(last.since()));
    }

    private static boolean isSuccess(LockNote note) {
        return note.text().equals(SUCCEEDED);
    }

    private void report(Consumer<LockObserver> event) {
        try {
            event.accept(job.locks.options().observer());
        } catch (Throwable e) { // G8
            ScheduledJob.LOG.warn("A LockObserver threw an exception; the event is dropped", e);
        }
    }

    private Instant now() {
        return Instant.ofEpochMilli(job.now());
    }
}
