package io.reactivelock.recipes;

import io.reactivelock.CheckReturnValue;
import io.reactivelock.Lease;
import io.reactivelock.LeaseLostException;
import io.reactivelock.LockBackendException;
import io.reactivelock.LockBackendException.Kind;
import io.reactivelock.LockClient;
import io.reactivelock.LockClientDisposedException;
import io.reactivelock.LockRequest;
import io.reactivelock.recipes.JobRun.Outcome;
import io.reactivelock.shared.internal.Texts;
import io.reactivelock.spi.LockNote;
import java.time.Duration;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import reactor.core.publisher.Mono;
import reactor.core.scheduler.Scheduler;
import reactor.core.scheduler.Schedulers;
import reactor.util.Logger;
import reactor.util.Loggers;
import reactor.util.retry.Retry;

/**
 * A job that all instances start at about the same time, and only one runs. Thread-safe.
 *
 * <p>{@link LockRequest#holdAtLeast} keeps the lock after a short run, so that an instance with a late clock does not
 * repeat the run. {@link LockRequest#maxHold} cancels a run that hangs.
 *
 * <pre>{@code
 * LockRequest terms = LockRequest.of("report")
 *         .leaseTime(Duration.ofMinutes(1))
 *         .holdAtLeast(Duration.ofSeconds(30))
 *         .maxHold(Duration.ofMinutes(10));
 * LockedJob report = LockedJob.create(locks, terms, "pod-3");
 *
 * Disposable schedule = report.every(Duration.ofHours(1), lease -> write(lease.token())).subscribe();
 * }</pre>
 */
@CheckReturnValue
public final class LockedJob {
    private static final Logger LOG = Loggers.getLogger(LockedJob.class);

    /** How long the note of the last run is kept. */
    private static final Duration REMEMBERED = Duration.ofDays(30);

    private static final Pattern NOTE = Pattern.compile("([A-Z]+) (\\d+) (.*)", Pattern.DOTALL);

    private final LockClient locks;
    private final LockRequest request;
    private final String instance;
    private final Scheduler clock;
    private final Notes notes;

    private LockedJob(LockClient locks, LockRequest request, String instance) {
        this.locks = locks;
        this.request = request.nonReentrant();
        this.instance = instance;
        this.clock = locks.options().scheduler().orElseGet(Schedulers::parallel);
        this.notes = new Notes(locks, clock);
    }

    /**
     * Creates a job.
     *
     * @param locks the lock client
     * @param request the job's lock name and settings
     * @param instance the name that other instances see, 1 to 512 bytes of UTF-8
     * @return the job
     * @throws IllegalArgumentException if the instance name is empty or too long
     */
    public static LockedJob create(LockClient locks, LockRequest request, String instance) {
        Objects.requireNonNull(locks, "locks");
        Objects.requireNonNull(request, "request");
        return new LockedJob(locks, request, Notes.requireInstance(instance));
    }

    /**
     * Runs the job once, unless it is already running or was started within {@code holdAtLeast}.
     *
     * <p>On subscription, {@link LockClient#tryWithLock tries once} to acquire the lock. If the lock is held, the
     * result is empty and the function is not called. A skipped run is not made up later. While the backend is
     * unreachable, the job retries until the wait time ends, so that a short outage costs no run.
     *
     * <p>Values, errors, cancellation and threads are as for {@code tryWithLock}. The result waits until the outcome is
     * recorded, for at most the wait time.
     *
     * @param work the work to run
     * @param <T> type of the value
     * @return the work's value, or empty if the run was skipped
     */
    public <T> Mono<T> skipIfHeld(Function<? super Lease, ? extends Mono<? extends T>> work) {
        Objects.requireNonNull(work, "work");
        Mono<T> attempt = locks.tryWithLock(
                request,
                lease -> Mono.deferContextual(
                        context -> context.get(Run.class).start(lease).then(Mono.defer(() -> work.apply(lease)))));
        return Mono.usingWhen(
                Mono.fromSupplier(Run::new),
                run -> attempt.retryWhen(Retry.from(ends -> ends.concatMap(end -> run.beforeNextAttempt(end.failure()))
                                .onErrorStop())) // G11: a skipped failure would leave the run without an end
                        .contextWrite(context -> context.put(Run.class, run)),
                run -> run.end(Outcome.SUCCEEDED),
                (run, e) -> run.end(e instanceof LeaseLostException ? Outcome.LOST : Outcome.FAILED),
                run -> run.end(Outcome.CANCELLED));
    }

    /**
     * Runs the job at a fixed interval, on one of the subscribed instances.
     *
     * <p>The job is due at each multiple of the interval on the wall clock: hourly jobs on the hour, daily jobs at
     * midnight UTC. All instances are therefore due together, and each calls {@link #skipIfHeld}. Runs never overlap: a
     * time that passes during a run is skipped. {@link LockRequest#holdAtLeast} defaults to half the interval or the
     * lease time, whichever is shorter, so that an instance with a late clock does not repeat a short run.
     *
     * <p>Any failure of the work, the lock or a database is logged, and the job runs again at its next time. The work
     * may also handle its own errors. Cancelling ends the schedule and cancels the current run. The result never
     * completes. It fails only with {@link LockClientDisposedException}, at the first due time after the client is
     * closed.
     *
     * @param interval the time between two runs, from 1 ms to 365 days and longer than {@code holdAtLeast}
     * @param work the work to run
     * @return the schedule
     * @throws IllegalArgumentException if the interval is out of bounds
     */
    public Mono<Void> every(Duration interval, Function<? super Lease, ? extends Mono<?>> work) {
        Objects.requireNonNull(work, "work");
        JobSchedule schedule = JobSchedule.of(clock, interval);
        LockedJob job = new LockedJob(locks, schedule.terms(request), instance);
        RepeatedFailure failures = new RepeatedFailure(LOG, clock);
        String consequence = "Job '" + request.name() + "' failed on '" + instance + "'; it stays scheduled every "
                + Texts.duration(interval);
        Mono<?> run = job.skipIfHeld(
                        lease -> Mono.defer(() -> work.apply(lease)).onErrorMap(WorkFailure::new))
                .doOnSuccess(done -> failures.ended())
                .onErrorResume(e -> !(e instanceof LockClientDisposedException), e -> {
                    failures.warn(consequence, e instanceof WorkFailure failed ? failed.reason() : e);
                    return Mono.empty();
                });
        return schedule.next().then(run).repeat().then();
    }

    /**
     * Returns the last run. Any instance can call it.
     *
     * <p>On subscription, reads the note that the run left beside the lock. A note can be missing, so use the result
     * for information only. Fails with {@link LockBackendException} if the backend does not reply within the wait time.
     *
     * @return the last run, or empty if none was recorded within 30 days
     * @throws IllegalStateException if the backend keeps no notes
     */
    public Mono<JobRun> lastRun() {
        return notes.read(request).mapNotNull(LockedJob::parse).onErrorStop(); // G11
    }

    /** Returns null for a note that no job has written. */
    private static @Nullable JobRun parse(LockNote note) {
        Matcher text = NOTE.matcher(note.text());
        if (!text.matches()) {
            return null;
        }
        Outcome outcome = Outcome.valueOf(text.group(1));
        Duration duration = outcome == Outcome.UNFINISHED ? null : Duration.ofMillis(Long.parseLong(text.group(2)));
        return new JobRun(text.group(3), note.since(), outcome, duration);
    }

    /** The state of one subscription. Its lease stays null unless it gets the lock. */
    private final class Run {
        private volatile @Nullable Lease lease;
        private volatile long startedNanos = clock.now(TimeUnit.NANOSECONDS);

        /**
         * Retries a transient backend failure if no lease was granted and wait time remains. Passes other failures on.
         */
        Mono<?> beforeNextAttempt(Throwable failure) {
            long waitedNanos = clock.now(TimeUnit.NANOSECONDS) - startedNanos;
            boolean isAskedAgain = lease == null
                    && failure instanceof LockBackendException trouble
                    && trouble.kind() == Kind.TRANSIENT
                    && waitedNanos < request.waitTime().toNanos();
            return isAskedAgain ? Mono.delay(locks.options().maxBackOff(), clock) : Mono.error(failure);
        }

        Mono<Void> start(Lease granted) {
            startedNanos = clock.now(TimeUnit.NANOSECONDS);
            lease = granted;
            return note(granted, Outcome.UNFINISHED).then(granted.failIfLost());
        }

        Mono<Void> end(Outcome outcome) {
            Lease ended = lease;
            return ended == null ? Mono.empty() : note(ended, outcome);
        }

        private Mono<Void> note(Lease of, Outcome outcome) {
            long millis = TimeUnit.NANOSECONDS.toMillis(clock.now(TimeUnit.NANOSECONDS) - startedNanos);
            String text = outcome + " " + millis + " " + instance;
            return notes.leave(request, of.token().value(), text, REMEMBERED);
        }
    }
}
