package io.reactivelock.spring.actuate;

import io.reactivelock.Lease;
import io.reactivelock.LeaseLoss;
import io.reactivelock.LockObserver;
import java.time.Duration;
import java.time.Instant;
import java.util.Comparator;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingBean;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import reactor.core.scheduler.Scheduler;
import reactor.core.scheduler.Schedulers;

/**
 * Tracker of this process's leases and waiters, with statistics per lock group. Its memory use is bounded by the number
 * of leases, the number of waiters and {@link #MAX_GROUPS}.
 */
final class LockActivity implements LockObserver {
    /** Limit for applications that derive groups from lock names. Further groups and jobs are ignored. */
    static final int MAX_GROUPS = 1_000;

    private final Scheduler clock;

    /** Grant time in nanoseconds, by lease identity. */
    private final Map<Lease, Long> held = new ConcurrentHashMap<>();

    private final Map<String, Integer> waiting = new ConcurrentHashMap<>();
    private final Map<String, GroupActivity> groups = new ConcurrentHashMap<>();

    private final Map<String, ObservedJob> jobs = new ConcurrentHashMap<>();

    /** A held lease and its age. */
    record HeldLease(Lease lease, Duration heldFor) {}

    /** The number of waiters for one lock name. */
    record WaitedFor(String name, int count) {}

    /**
     * Snapshot of the statistics of one group.
     *
     * @param busy single attempts that found the lock held, such as skipped jobs
     */
    record GroupSummary(
            String group,
            long acquired,
            long busy,
            long timedOut,
            long cancelled,
            long failed,
            long released,
            long lost,
            @Nullable Instant lastAcquired,
            @Nullable Instant lastBusy,
            @Nullable Duration lastHeldFor) {}

    /**
     * @param clock used only to read the time
     */
    LockActivity(Scheduler clock) {
        this.clock = clock;
    }

    /** {@return the held leases, oldest first} */
    List<HeldLease> held() {
        long now = nanos();
        return held.entrySet().stream()
                .map(each -> new HeldLease(each.getKey(), Duration.ofNanos(now - each.getValue())))
                .sorted(Comparator.comparing(HeldLease::heldFor).reversed())
                .toList();
    }

    /** {@return the locks that have waiters, most waiters first} */
    List<WaitedFor> waiting() {
        return waiting.entrySet().stream()
                .map(each -> new WaitedFor(each.getKey(), each.getValue()))
                .filter(lock -> lock.count() > 0)
                .sorted(Comparator.comparingLong(WaitedFor::count).reversed().thenComparing(WaitedFor::name))
                .toList();
    }

    /** {@return the statistics, sorted by group} */
    List<GroupSummary> groups() {
        return groups.entrySet().stream()
                .sorted(Map.Entry.comparingByKey())
                .map(each -> each.getValue().summary(each.getKey()))
                .toList();
    }

    /** {@return the scheduled jobs, sorted by name} */
    List<ObservedJob> jobs() {
        return jobs.values().stream()
                .sorted(Comparator.comparing(ObservedJob::name))
                .toList();
    }

    @Override
    public void jobScheduled(ObservedJob job) {
        if (jobs.size() < MAX_GROUPS) {
            jobs.put(job.name(), job);
        }
    }

    int heldCount() {
        return held.size();
    }

    long waitingCount() {
        return waiting.values().stream().mapToLong(count -> Math.max(0, count)).sum();
    }

    @Override
    public void acquireQueued(Acquire acquire) {
        count(acquire, 1);
    }

    private void stopsWaiting(Acquire acquire) {
        if (acquire.isQueued()) {
            count(acquire, -1);
        }
    }

    /** Another thread may report the end of a wait before its start, so a count can be negative for a moment. */
    private void count(Acquire acquire, int change) {
        waiting.merge(acquire.name(), change, (before, more) -> before + more == 0 ? null : before + more);
    }

    @Override
    public void acquireGranted(Acquire acquire, Lease lease, GrantPath path) {
        stopsWaiting(acquire);
        held.put(lease, nanos());
        if (!lease.isValid()) {
            held.remove(lease); // its loss may have been reported before this grant
        }
        group(acquire.group()).ifPresent(group -> group.acquired(wallClock()));
    }

    @Override
    public void acquireEnded(Acquire acquire, AcquireEnd end, @Nullable Throwable error) {
        stopsWaiting(acquire);
        group(acquire.group()).ifPresent(group -> group.ended(end, wallClock()));
    }

    @Override
    public void leaseReleased(Lease lease, Duration time) {
        held.remove(lease);
        group(lease.group()).ifPresent(group -> group.released(time));
    }

    @Override
    public void leaseLost(Lease lease, LeaseLoss loss, Duration time) {
        held.remove(lease);
        group(lease.group()).ifPresent(group -> group.lost(time));
    }

    private Optional<GroupActivity> group(String name) {
        GroupActivity known = groups.get(name);
        return known == null && groups.size() < MAX_GROUPS
                ? Optional.of(groups.computeIfAbsent(name, unseen -> new GroupActivity()))
                : Optional.ofNullable(known);
    }

    private long nanos() {
        return clock.now(TimeUnit.NANOSECONDS);
    }

    private Instant wallClock() {
        return Instant.ofEpochMilli(clock.now(TimeUnit.MILLISECONDS));
    }

    /** Statistics of one lock group. */
    private static final class GroupActivity {
        /** All fields are guarded by {@code this}. */
        private final Map<AcquireEnd, Long> ends = new EnumMap<>(AcquireEnd.class);

        private long acquired;
        private long released;
        private long lost;
        private @Nullable Instant lastAcquired;
        private @Nullable Instant lastBusy;
        private @Nullable Duration lastHeldFor;

        synchronized void acquired(Instant now) {
            acquired++;
            lastAcquired = now;
        }

        synchronized void ended(AcquireEnd end, Instant now) {
            ends.merge(end, 1L, Long::sum);
            if (end == AcquireEnd.BUSY) {
                lastBusy = now;
            }
        }

        synchronized void released(Duration held) {
            released++;
            lastHeldFor = held;
        }

        synchronized void lost(Duration held) {
            lost++;
            lastHeldFor = held;
        }

        synchronized GroupSummary summary(String group) {
            return new GroupSummary(
                    group,
                    acquired,
                    ends.getOrDefault(AcquireEnd.BUSY, 0L),
                    ends.getOrDefault(AcquireEnd.TIMED_OUT, 0L),
                    ends.getOrDefault(AcquireEnd.CANCELLED, 0L),
                    ends.getOrDefault(AcquireEnd.FAILED, 0L),
                    released,
                    lost,
                    lastAcquired,
                    lastBusy,
                    lastHeldFor);
        }
    }

    /** Configuration of the tracker, imported only by the health indicator and the endpoint. */
    @Configuration(proxyBeanMethods = false)
    static class Registration {
        @Bean
        @ConditionalOnMissingBean
        LockActivity reactiveLockActivity() {
            return new LockActivity(Schedulers.parallel());
        }
    }
}
