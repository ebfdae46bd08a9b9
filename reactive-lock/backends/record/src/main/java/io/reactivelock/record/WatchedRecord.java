package io.reactivelock.record;

import java.time.Duration;
import java.util.concurrent.TimeUnit;
import reactor.core.scheduler.Scheduler;

/**
 * A record and the time since which it is known to be unchanged.
 *
 * @param record the record that was read or written
 * @param clock the monotonic clock of {@code since}
 * @param since nanoseconds, taken after the reply, so the record is at least that old (B1)
 * @param own whether this client wrote the record, and therefore shares the holder's clock
 * @param lookedAt nanoseconds, taken after the last reply with this record
 * @param isDated whether the store's date of the record could add nothing to this watch
 */
record WatchedRecord(LockRecord record, Scheduler clock, long since, boolean own, long lookedAt, boolean isDated) {
    /** One machine dates a record, and another one may tell the time. Their clocks may differ by this much (H20). */
    private static final Duration CLOCKS_APART = Duration.ofSeconds(5);

    /** Exceeds every lease time, and fits into a number of nanoseconds. */
    private static final Duration LONGEST_AGE = Duration.ofDays(1_000);

    /** The watcher adds 2% of the lease time for clock drift, on top of the holder's own margin (B16). */
    private static final int DRIFT_PARTS = 50;

    static WatchedRecord seenNow(LockRecord record, Scheduler clock, boolean own) {
        long now = clock.now(TimeUnit.NANOSECONDS);
        return new WatchedRecord(record, clock, now, own, now, own);
    }

    /** Returns the watch after another reply. A late reply must not end the watch of a newer record. */
    WatchedRecord followedBy(WatchedRecord next) {
        if (record.version() < next.record.version()) {
            return next.after(this);
        }
        return record.equals(next.record) ? new WatchedRecord(record, clock, since, own, next.lookedAt, isDated) : this;
    }

    /** Ignores the age of a record that has appeared so recently that only a wrong clock could show it as expired. */
    WatchedRecord after(WatchedRecord other) {
        boolean isRecent = lookedAt - other.lookedAt - CLOCKS_APART.toNanos() < leaseNanos();
        return new WatchedRecord(record, clock, since, own, lookedAt, isDated || isRecent);
    }

    /** Returns a watch that began as early as the store's age of the record proves. Call this after its reply. */
    WatchedRecord aged(Duration age) {
        Duration proven = (age.compareTo(LONGEST_AGE) < 0 ? age : LONGEST_AGE).minus(CLOCKS_APART);
        long earlier = proven.isNegative() ? 0 : Math.max(0, proven.toNanos() - ageNanos());
        return new WatchedRecord(record, clock, since - earlier, own, lookedAt, true);
    }

    /** Returns whether a lease of this client has expired without a release. */
    boolean isOwnLeaseOver() {
        return own && record.holder() != null && ageNanos() >= leaseNanos();
    }

    /** Returns whether the lock has no holder, or its holder was silent for the lease time and the margin. */
    boolean isFree() {
        return isUnchangedFor(0);
    }

    /** Returns whether the record has stayed unchanged for {@code moreNanos} after the lock became free. */
    boolean isUnchangedFor(long moreNanos) {
        return marginNanos() + moreNanos <= ageNanos() - leaseNanos();
    }

    /** Returns the remaining lease time or, once that has passed, the remaining drift margin. */
    Duration remaining() {
        long lease = leaseNanos() - ageNanos();
        return Duration.ofNanos(Math.max(1, lease > 0 ? lease : lease + marginNanos()));
    }

    private long ageNanos() {
        return clock.now(TimeUnit.NANOSECONDS) - since;
    }

    private long leaseNanos() {
        return record.holder() == null ? 0 : TimeUnit.MILLISECONDS.toNanos(record.leaseMillis());
    }

    private long marginNanos() {
        return leaseNanos() / DRIFT_PARTS;
    }
}
