package io.reactivelock.shedlock;

import io.reactivelock.LockClient;
import io.reactivelock.LockRequest;
import io.reactivelock.blocking.internal.BlockingRequests;
import io.reactivelock.shared.internal.Checks;
import io.reactivelock.shared.internal.Texts;
import io.reactivelock.spi.LeaseTimes;
import java.time.Duration;
import java.util.concurrent.TimeUnit;
import net.javacrumbs.shedlock.core.LockConfiguration;
import reactor.core.scheduler.Scheduler;
import reactor.core.scheduler.Schedulers;

/** The options of a provider, and the translation of ShedLock's times into a request. */
record JobTerms(
        LeaseTimes store,
        Scheduler clock,
        LockRequest template,
        Duration maxLeaseTime,
        boolean keepAlive,
        boolean interrupts) {

    /** A shorter lease would often expire before its grant arrives. */
    private static final Duration MIN_LEASE_TIME = Duration.ofSeconds(1);

    private static final Duration MAX_TIME = Duration.ofDays(365);

    /** A lease of an hour then outlasts an outage of almost an hour, and its holder soon hears of a revocation. */
    private static final Duration MAX_RENEWAL_INTERVAL = Duration.ofSeconds(10);

    static JobTerms of(LockClient locks) {
        Scheduler clock = locks.options().scheduler().orElseGet(Schedulers::parallel);
        return new JobTerms(locks.leaseTimes(), clock, LockRequest.of("template"), MAX_TIME, true, false);
    }

    JobTerms withoutKeepAlive() {
        return new JobTerms(store, clock, template, maxLeaseTime, false, interrupts);
    }

    JobTerms interruptOnLoss() {
        return new JobTerms(store, clock, template, maxLeaseTime, keepAlive, true);
    }

    JobTerms replyTimeout(Duration value) {
        return new JobTerms(store, clock, template.waitTime(value), maxLeaseTime, keepAlive, interrupts);
    }

    JobTerms maxLeaseTime(Duration value) {
        Checks.inRange("maxLeaseTime", value, MIN_LEASE_TIME, MAX_TIME);
        return new JobTerms(store, clock, template, value, keepAlive, interrupts);
    }

    /** Rejects times that the store cannot keep, before any effect. */
    void check(LockConfiguration job) {
        if (job.getLockAtMostFor().compareTo(MAX_TIME) > 0) {
            throw new IllegalArgumentException("lockAtMostFor of lock '" + job.getName()
                    + "' must be at most 365 days, but was " + job.getLockAtMostFor());
        }
        if (job.getLockAtLeastFor().compareTo(store.longest()) > 0) {
            throw new IllegalArgumentException("lockAtLeastFor of lock '" + job.getName() + "' must be at most "
                    + Texts.duration(store.longest())
                    + ", the longest time that this store keeps the lock of a dead instance, but was "
                    + Texts.duration(job.getLockAtLeastFor()) + "; shorten it, or choose another store");
        }
    }

    /** The lease always renews, so a lock can last longer than the store's longest lease. */
    LockRequest request(LockConfiguration job) {
        LockRequest request =
                BlockingRequests.of(template.name(job.getName()).nonReentrant(), leaseTime(job), MAX_RENEWAL_INTERVAL);
        return keepAlive ? request : request.maxHold(max(job.getLockAtMostFor(), Duration.ofNanos(1)));
    }

    Duration leaseTime(LockConfiguration job) {
        return BlockingRequests.leaseTime(max(min(job.getLockAtMostFor(), maxLeaseTime), MIN_LEASE_TIME), store);
    }

    long now() {
        return clock.now(TimeUnit.NANOSECONDS);
    }

    /** Returns the part of a time that is left, or zero. */
    Duration rest(Duration time, long since) {
        return max(time.minusNanos(now() - since), Duration.ZERO);
    }

    private static Duration min(Duration a, Duration b) {
        return a.compareTo(b) < 0 ? a : b;
    }

    private static Duration max(Duration a, Duration b) {
        return a.compareTo(b) > 0 ? a : b;
    }
}
