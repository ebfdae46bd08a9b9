package io.reactivelock.recipes;

import io.reactivelock.LockClient;
import io.reactivelock.LockRequest;
import io.reactivelock.recipes.internal.FixedPeriods;
import io.reactivelock.recipes.internal.ScheduledJob;
import io.reactivelock.shared.internal.Texts;
import java.time.Duration;
import java.util.concurrent.TimeUnit;
import reactor.core.publisher.Mono;
import reactor.core.scheduler.Scheduler;

/** The triggers of {@link LockedJob#every}. Each is identified by its due time in epoch milliseconds. Immutable. */
record JobSchedule(LockClient locks, LockRequest request, Scheduler clock, FixedPeriods periods, Duration hold) {
    JobSchedule(LockClient locks, LockRequest request, Scheduler clock, Duration interval) {
        this(locks, request, clock, new FixedPeriods(interval), minimumHold(request, interval));
    }

    private static Duration minimumHold(LockRequest request, Duration interval) {
        Duration half = interval.dividedBy(2);
        Duration hold =
                request.holdAtLeast().orElse(half.compareTo(request.leaseTime()) < 0 ? half : request.leaseTime());
        if (hold.compareTo(interval) >= 0) {
            throw new IllegalArgumentException("interval must be longer than holdAtLeast (" + Texts.duration(hold)
                    + "), but was " + Texts.duration(interval) + "; runs would be skipped");
        }
        return hold;
    }

    /**
     * Returns the request for a trigger. The default hold keeps out instances that read no record, such as those with
     * a plain {@code holdAtLeast}. It counts from the due time, so that a late run does not block the next period.
     */
    LockRequest request(long due) {
        if (!ScheduledJob.canRecordPeriods(locks, request)
                || request.holdAtLeast().isPresent()) {
            return request.holdAtLeast(hold);
        }
        Duration left = hold.minusMillis(Math.max(0, now() - due));
        return left.isNegative() || left.isZero() ? request : request.holdAtLeast(left);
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
