package io.reactivelock.recipes.internal;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.reactivelock.Lease;
import io.reactivelock.LockBackendException;
import io.reactivelock.LockBackendException.Kind;
import io.reactivelock.LockClient;
import io.reactivelock.LockRequest;
import io.reactivelock.shared.internal.RefusableLease;
import io.reactivelock.spi.LockNote;
import java.time.Duration;
import java.time.Instant;
import java.util.UUID;
import java.util.concurrent.TimeUnit;
import reactor.core.publisher.Mono;
import reactor.core.scheduler.Scheduler;
import reactor.core.scheduler.Schedulers;
import reactor.util.Logger;
import reactor.util.Loggers;

/**
 * Lets each period of a job run at most once, by recording its scheduled time under the lock. Thread-safe. (I11)
 *
 * <p>The record is a note whose token is the scheduled time, so the store rejects a delayed write that would move it
 * backwards. It is separate from the last-run note, which unscheduled runs and older releases overwrite.
 */
public final class OncePerPeriod {
    private static final Logger LOG = Loggers.getLogger("io.reactivelock.recipes.LockedJob");

    private static final String PREFIX = "reactive-lock:period:";

    /** Longer lock names are hashed, so that the note's name stays within the limit of 512 bytes. */
    private static final int MAX_NAME_BYTES = 512 - PREFIX.length();

    private static final Duration KEPT_AFTER_PERIOD = Duration.ofDays(400);
    private static final Duration TOLERATED_SKEW = Duration.ofSeconds(10);
    private static final long NEVER = Long.MIN_VALUE;

    private final String job;
    private final LockRequest note;
    private final Periods periods;
    private final Scheduler clock;
    private final Notes notes;

    /** The client's store must keep notes. */
    public OncePerPeriod(LockClient locks, LockRequest request, Periods periods) {
        this.job = request.name();
        byte[] name = job.getBytes(UTF_8);
        this.note = request.name(PREFIX + (name.length <= MAX_NAME_BYTES ? job : UUID.nameUUIDFromBytes(name)));
        this.periods = periods;
        this.clock = locks.options().scheduler().orElseGet(Schedulers::parallel);
        this.notes = new Notes(locks, clock);
    }

    /**
     * Records the current period and emits true, or emits false if it has already run. Fails if the record cannot be
     * read or written, or if the lease is lost.
     *
     * @param lease the lease of the job's lock
     */
    public Mono<Boolean> claim(Lease lease) {
        return lastRecorded().flatMap(last -> {
            long now = now();
            long start = periods.startOf(now);
            long end = periods.next(now);
            boolean isEarly = end - now <= Math.min(periods.earlyMargin(last >= start), (end - start) / 10);
            if (last >= (isEarly ? end : start)) {
                warnIfInFuture(last, now);
                return Mono.just(skip(lease));
            }
            return isEarly
                    ? Mono.delay(Duration.ofMillis(end - now), clock).then(record(lease, end))
                    : record(lease, start);
        });
    }

    /** Drops the minimum hold time of a skipped run, which could block the next period, and returns false. */
    public static boolean skip(Lease lease) {
        if (lease instanceof RefusableLease unused) {
            unused.dropMinimumHold();
        }
        return false;
    }

    /** Emits whether the job has run before, but not in the current period. Needs no lock. */
    public Mono<Boolean> isOverdue() {
        return lastRecorded().map(last -> last != NEVER && last < periods.startOf(now()));
    }

    private Mono<Long> lastRecorded() {
        return notes.read(note).map(LockNote::token).defaultIfEmpty(NEVER);
    }

    /** The lease must still be valid after the write: only then is the next holder certain to read this record. */
    private Mono<Boolean> record(Lease lease, long start) {
        Duration kept = KEPT_AFTER_PERIOD.plusMillis(periods.next(start) - start);
        return lease.failIfLost()
                .then(notes.write(note, start, Instant.ofEpochMilli(start).toString(), kept))
                .flatMap(isWritten -> lease.failIfLost().then(isWritten ? Mono.just(true) : overtaken()))
                .onErrorStop(); // G11
    }

    private Mono<Boolean> overtaken() {
        return Mono.error(new LockBackendException(
                job, Kind.UNKNOWN, "the job did not run, because another instance has recorded a later period", null));
    }

    private void warnIfInFuture(long last, long now) {
        if (last > now + TOLERATED_SKEW.toMillis()) {
            LOG.warn("Job '" + job + "' is skipped, because its last run is recorded for " + Instant.ofEpochMilli(last)
                    + ", which is in the future; check the clocks of all instances. To resume the job before that time,"
                    + " rename its lock or delete the note '" + note.name() + "' from the store");
        }
    }

    private long now() {
        return clock.now(TimeUnit.MILLISECONDS);
    }
}
