package io.reactivelock.micrometer;

import io.micrometer.core.instrument.Counter;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.Timer;
import io.reactivelock.Lease;
import io.reactivelock.LeaseLoss;
import io.reactivelock.LockObserver;
import io.reactivelock.LockObserver.JobOutcome;
import io.reactivelock.LockRequest;
import java.time.Duration;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;

/**
 * Observer that records the lock meters of {@code docs/operate.md}.
 *
 * <p>The first event of a lock group registers all its meters, and they are never removed. Share one instance among all
 * clients that use the same registry, because a second instance cannot register its gauges.
 *
 * <p>Thread-safe and non-blocking.
 */
public final class LockMetrics implements LockObserver {
    private final Meters meters;
    private final GroupLimit groups = new GroupLimit();
    private final Map<String, LockMeters> byTag = new ConcurrentHashMap<>();
    private final Map<String, JobMeters> jobs = new ConcurrentHashMap<>();
    private final GroupLimit jobNames = new GroupLimit();
    private final Counter renewed;
    private final Counter renewalsLost;
    private final Counter renewalsFailed;
    private final Timer renewalRound;

    /** Dropped leases that have not ended yet, by identity. Usually empty. */
    private final Set<Lease> dropped = ConcurrentHashMap.newKeySet();

    private LockMetrics(MeterRegistry registry) {
        meters = new Meters(Objects.requireNonNull(registry, "registry"));
        renewed = meters.counter(LockMeter.RENEWALS, "renewed");
        renewalsLost = meters.counter(LockMeter.RENEWALS, "lost");
        renewalsFailed = meters.counter(LockMeter.RENEWALS, "failed");
        renewalRound = meters.timer(LockMeter.RENEWAL_ROUND);
    }

    /**
     * Creates an observer that tags meters with the lock's {@link LockRequest#group}. After 1,000 groups, it tags new
     * ones as {@code other}.
     *
     * @param registry the registry for the meters
     * @return the observer
     */
    public static LockMetrics create(MeterRegistry registry) {
        return new LockMetrics(registry);
    }

    private LockMeters of(Acquire acquire) {
        return of(acquire.group(), acquire.name());
    }

    private LockMeters of(Lease lease) {
        return of(lease.group(), lease.name());
    }

    private LockMeters of(String group, String name) {
        String lock = groups.tag(group);
        LockMeters known = byTag.get(lock); // avoids the lock that computeIfAbsent may take
        return known != null ? known : byTag.computeIfAbsent(lock, unseen -> register(unseen, name));
    }

    /**
     * Also registers the guard's counter of stale writes, so that the first one shows as an increase. If the grant
     * advances the fence, the guard reports nothing before that write.
     */
    private LockMeters register(String lock, String name) {
        meters.counter(LockMeter.GUARD_STALE, LockRequest.groupOf(name));
        return new LockMeters(meters, lock);
    }

    @Override
    public void acquireQueued(Acquire acquire) {
        of(acquire).queued();
    }

    @Override
    public void acquireGranted(Acquire acquire, Lease lease, GrantPath path) {
        of(acquire).acquired(acquire.elapsed(), acquire.isQueued(), path);
    }

    @Override
    public void acquireEnded(Acquire acquire, AcquireEnd end, @Nullable Throwable error) {
        of(acquire).ended(end, acquire.elapsed(), acquire.isQueued());
    }

    @Override
    public void leaseReleased(Lease lease, Duration held) {
        of(lease).released(held);
        dropped.remove(lease);
    }

    @Override
    public void leaseLost(Lease lease, LeaseLoss loss, Duration held) {
        of(lease).lost(loss.reason(), held, dropped.remove(lease));
    }

    @Override
    public void leaseDropped(Lease lease) {
        dropped.add(lease);
    }

    @Override
    public void renewalRound(RenewalRound round) {
        renewed.increment(round.renewed());
        renewalsLost.increment(round.lost());
        renewalsFailed.increment(round.failed());
        renewalRound.record(round.took());
    }

    @Override
    public void jobScheduled(ObservedJob job) {
        ofJob(job).follow(job);
    }

    @Override
    public void jobEnded(ObservedJob job, JobOutcome outcome) {
        ofJob(job).ended(outcome);
    }

    private JobMeters ofJob(ObservedJob job) {
        return jobs.computeIfAbsent(jobNames.tag(job.name()), name -> new JobMeters(meters, name));
    }
}
