package io.reactivelock.record;

import java.time.Duration;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentMap;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;
import reactor.core.Disposable;
import reactor.core.Disposables;
import reactor.core.scheduler.Scheduler;
import reactor.core.scheduler.Schedulers;

/**
 * A cache of the latest records that this client has seen. It keeps watching a held lock after the last waiter has
 * left, and reports the lock once it is abandoned. A later request, also from another process, then finds the lock free
 * without waiting another lease time.
 */
final class WatchedRecords {
    /** The longest delay in freeing this client's expired locks, as after {@code holdAtLeast} (C10). */
    private static final Duration INTERVAL = Duration.ofMillis(100);

    /** How long a free lock stays cached. Waiters can take it before the cleanup, and a new acquire saves a read. */
    private static final long KEPT_NANOS = TimeUnit.SECONDS.toNanos(5);

    private final BiConsumer<String, LockRecord> onAbandoned;
    private final ConcurrentMap<String, WatchedRecord> records = new ConcurrentHashMap<>();
    private final Disposable.Swap nextRound = Disposables.swap();
    private final AtomicBoolean running = new AtomicBoolean();
    private volatile Scheduler scheduler = Schedulers.parallel();

    /** @param onAbandoned called for each lock that has expired and that this client did not take over */
    WatchedRecords(BiConsumer<String, LockRecord> onAbandoned) {
        this.onAbandoned = onAbandoned;
    }

    void use(Scheduler clientsScheduler) {
        scheduler = clientsScheduler;
    }

    @Nullable
    WatchedRecord last(String name) {
        return records.get(name);
    }

    /** Caches a record that was read. Call this only after the reply has arrived. */
    WatchedRecord see(String name, LockRecord record) {
        return see(name, record, false);
    }

    /** Caches a record that this client wrote. Call this only after the reply has arrived. */
    void wrote(String name, LockRecord record) {
        see(name, record, true);
    }

    private WatchedRecord see(String name, LockRecord record, boolean own) {
        WatchedRecord now = WatchedRecord.seenNow(record, scheduler, own);
        WatchedRecord newest = records.merge(name, now, WatchedRecord::followedBy);
        if (running.compareAndSet(false, true)) {
            scheduleRound();
        }
        return newest.record().equals(record) ? newest : now.after(newest);
    }

    /** Adds the store's age of a record to its watch. */
    WatchedRecord date(String name, WatchedRecord seen, Duration age) {
        records.computeIfPresent(name, (same, known) -> known.record().equals(seen.record()) ? known.aged(age) : known);
        return seen.aged(age);
    }

    private void scheduleRound() {
        try {
            nextRound.update(scheduler.schedule(this::round, INTERVAL.toNanos(), TimeUnit.NANOSECONDS));
        } catch (RejectedExecutionException e) {
            // the scheduler belongs to a closed client, but other clients still use the backend
            scheduler = Schedulers.parallel();
            nextRound.update(scheduler.schedule(this::round, INTERVAL.toNanos(), TimeUnit.NANOSECONDS));
        }
    }

    private void round() {
        records.forEach((name, seen) -> {
            if ((seen.isOwnLeaseOver() || seen.isUnchangedFor(KEPT_NANOS))
                    && records.remove(name, seen)
                    && seen.record().holder() != null) {
                onAbandoned.accept(name, seen.record());
            }
        });
        if (records.isEmpty()) {
            running.set(false);
            // a record added just now saw running == true and scheduled no round
            if (records.isEmpty() || !running.compareAndSet(false, true)) {
                return;
            }
        }
        scheduleRound();
    }

    void close() {
        nextRound.dispose();
        records.clear();
    }
}
