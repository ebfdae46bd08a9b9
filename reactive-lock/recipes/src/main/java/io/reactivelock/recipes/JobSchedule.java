package io.reactivelock.recipes;

import io.reactivelock.LockRequest;
import io.reactivelock.shared.internal.Checks;
import io.reactivelock.shared.internal.Texts;
import java.time.Duration;
import java.util.concurrent.TimeUnit;
import reactor.core.publisher.Mono;
import reactor.core.scheduler.Scheduler;

/** The times at which a job is due: multiples of the interval on the wall clock, so all instances agree. Immutable. */
final class JobSchedule {
    private static final Duration SHORTEST = Duration.ofMillis(1);
    private static final Duration LONGEST = Duration.ofDays(365);

    private final Scheduler clock;
    private final Duration interval;

    private JobSchedule(Scheduler clock, Duration interval) {
        this.clock = clock;
        this.interval = interval;
    }

    static JobSchedule of(Scheduler clock, Duration interval) {
        Checks.inRange("interval", interval, SHORTEST, LONGEST);
        return new JobSchedule(clock, interval);
    }

    /** Returns the request with a {@code holdAtLeast}, so that an instance with a late clock cannot repeat a run. */
    LockRequest terms(LockRequest request) {
        Duration hold = request.holdAtLeast().orElse(null);
        if (hold == null) {
            Duration half = interval.dividedBy(2);
            return request.holdAtLeast(half.compareTo(request.leaseTime()) < 0 ? half : request.leaseTime());
        }
        if (hold.compareTo(interval) >= 0) {
            throw new IllegalArgumentException("interval must be longer than holdAtLeast (" + Texts.duration(hold)
                    + "), but was " + Texts.duration(interval) + "; runs would be skipped");
        }
        return request;
    }

    /** Waits for the next due time, and skips times that have passed. */
    Mono<Void> next() {
        return Mono.defer(() -> {
            long now = now();
            return waitUntil(now - Math.floorMod(now, interval.toMillis()) + interval.toMillis());
        });
    }

    /** Checks the wall clock again after the delay, because an early timer would make the same time due twice. */
    private Mono<Void> waitUntil(long due) {
        return Mono.defer(() -> {
            long left = due - now();
            if (left <= 0) {
                return Mono.empty();
            }
            return left > interval.toMillis()
                    ? next() // the clock was set back
                    : Mono.delay(Duration.ofMillis(left), clock).then(waitUntil(due));
        });
    }

    private long now() {
        return clock.now(TimeUnit.MILLISECONDS);
    }
}
