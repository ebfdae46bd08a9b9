package io.reactivelock.recipes;

import io.reactivelock.Lease;
import io.reactivelock.LockClient;
import io.reactivelock.LockRequest;
import io.reactivelock.recipes.internal.FixedPeriods;
import io.reactivelock.recipes.internal.OncePerPeriod;
import io.reactivelock.shared.internal.Texts;
import java.time.Duration;
import java.time.Instant;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import reactor.core.publisher.Mono;
import reactor.core.scheduler.Scheduler;
import reactor.util.Logger;
import reactor.util.Loggers;

/** The triggers of {@link LockedJob#every}. Each is identified by its due time in epoch milliseconds. Immutable. */
final class JobSchedule {
    private static final Logger LOG = Loggers.getLogger(LockedJob.class);

    private final LockRequest request;
    private final Scheduler clock;
    private final FixedPeriods periods;
    private final Duration hold;

    /** Null if periods cannot be recorded. Only the minimum hold time then separates two runs. */
    private final @Nullable OncePerPeriod once;

    JobSchedule(LockClient locks, LockRequest request, Scheduler clock, Duration interval) {
        this.request = request;
        this.clock = clock;
        this.periods = new FixedPeriods(interval);
        Duration half = interval.dividedBy(2);
        this.hold = request.holdAtLeast().orElse(half.compareTo(request.leaseTime()) < 0 ? half : request.leaseTime());
        if (hold.compareTo(interval) >= 0) {
            throw new IllegalArgumentException("interval must be longer than holdAtLeast (" + Texts.duration(hold)
                    + "), but was " + Texts.duration(interval) + "; runs would be skipped");
        }
        this.once = canRecordPeriods(locks, request) ? new OncePerPeriod(locks, request, periods) : null;
    }

    /** Permits allow several holders, so they cannot protect a record. */
    static boolean canRecordPeriods(LockClient locks, LockRequest request) {
        return locks.notes().isPresent() && request.permits().isEmpty();
    }

    /**
     * Returns the request for a trigger. The default hold keeps out instances that read no record, such as those of
     * older releases. It counts from the due time, so that a late run does not block the next period.
     */
    LockRequest request(long due) {
        if (once == null || request.holdAtLeast().isPresent()) {
            return request.holdAtLeast(hold);
        }
        Duration left = hold.minusMillis(Math.max(0, now() - due));
        return left.isNegative() || left.isZero() ? request : request.holdAtLeast(left);
    }

    /** Emits whether a trigger that has acquired the lock may run the job. */
    Mono<Boolean> claim(Lease lease, long due) {
        if (once != null) {
            return once.claim(lease);
        }
        Duration delay = Duration.ofMillis(now() - due);
        if (delay.compareTo(hold) < 0) {
            return Mono.just(true);
        }
        LOG.warn("Job '" + request.name() + "' skips its run of " + Instant.ofEpochMilli(due) + ", which is "
                + Texts.duration(delay) + " late: another instance may have run it already; increase holdAtLeast ("
                + Texts.duration(hold) + "), or use a store with notes");
        return Mono.just(OncePerPeriod.skip(lease));
    }

    /** Emits the latest due time if the job has missed it. */
    Mono<Long> missed() {
        return Mono.justOrEmpty(once).filterWhen(OncePerPeriod::isOverdue).map(overdue -> periods.startOf(now()));
    }

    /** Waits for the next due time and emits it. Times that have passed are skipped. */
    Mono<Long> next() {
        return Mono.defer(() -> waitUntil(periods.next(now())));
    }

    /** Checks the wall clock again after the delay, because an early timer would make the same time due twice. */
    private Mono<Long> waitUntil(long due) {
        return Mono.defer(() -> {
            long now = now();
            if (now >= due) {
                return Mono.just(periods.startOf(now));
            }
            return due > periods.next(now)
                    ? next() // the clock was set back
                    : Mono.delay(Duration.ofMillis(due - now), clock).then(waitUntil(due));
        });
    }

    private long now() {
        return clock.now(TimeUnit.MILLISECONDS);
    }
}
