package io.reactivelock.micrometer;

import io.micrometer.core.instrument.Counter;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.Timer;
import io.reactivelock.FencingToken;
import io.reactivelock.LockRequest;
import io.reactivelock.fencing.FencingGuardException;
import io.reactivelock.fencing.FencingGuardObserver;
import io.reactivelock.fencing.StaleTokenException;
import java.time.Duration;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Observer that records the guard meters of {@code docs/operate.md}. A guard does not know lock groups, so the
 * {@code resource} tag is the resource name up to its first {@code :}, or {@code other} if it has none.
 *
 * <p>The first event for a tag value registers all its meters, and they are never removed. Thread-safe and
 * non-blocking.
 */
public final class FencingGuardMetrics implements FencingGuardObserver {
    private final Meters meters;
    private final GroupLimit groups = new GroupLimit();
    private final Map<String, ResourceMeters> byTag = new ConcurrentHashMap<>();
    private final Map<FencingGuardException.Kind, Counter> failures;
    private final Map<String, Map<RequestOutcome, Counter>> requests = new ConcurrentHashMap<>();

    private record ResourceMeters(Counter stale, Timer advance, Counter retries, Counter endedSessions) {
        static ResourceMeters of(Meters meters, String resource) {
            return new ResourceMeters(
                    meters.counter(LockMeter.GUARD_STALE, resource),
                    meters.timer(LockMeter.GUARD_ADVANCE, resource),
                    meters.counter(LockMeter.GUARD_RETRIES, resource),
                    meters.counter(LockMeter.GUARD_SESSIONS_ENDED, resource));
        }
    }

    private FencingGuardMetrics(MeterRegistry registry) {
        meters = new Meters(Objects.requireNonNull(registry, "registry"));
        failures =
                Meters.each(FencingGuardException.Kind.class, kind -> meters.counter(LockMeter.GUARD_FAILURES, kind));
    }

    /**
     * Creates an observer that tags meters with the prefix of the resource name. After 1,000 prefixes, it tags new ones
     * as {@code other}.
     *
     * @param registry the registry for the meters
     * @return the observer
     */
    public static FencingGuardMetrics create(MeterRegistry registry) {
        return new FencingGuardMetrics(registry);
    }

    private ResourceMeters of(String resource) {
        String tag = groups.tag(LockRequest.groupOf(resource));
        ResourceMeters known = byTag.get(tag); // avoids the lock that computeIfAbsent may take
        return known != null ? known : byTag.computeIfAbsent(tag, unseen -> ResourceMeters.of(meters, unseen));
    }

    @Override
    public void advanced(String resource, FencingToken token, Duration took) {
        of(resource).advance().record(took);
    }

    @Override
    public void refused(StaleTokenException refusal) {
        of(refusal.resource()).stale().increment();
    }

    @Override
    public void retried(StaleTokenException refusal) {
        of(refusal.resource()).retries().increment();
    }

    @Override
    public void failed(FencingGuardException failure) {
        Objects.requireNonNull(failures.get(failure.kind())).increment();
    }

    @Override
    public void sessionEnded(String resource, long session) {
        of(resource).endedSessions().increment();
    }

    @Override
    public void requestEnded(String consumer, RequestOutcome outcome) {
        Map<RequestOutcome, Counter> counters = requests.computeIfAbsent(
                consumer,
                unseen -> Meters.each(
                        RequestOutcome.class, each -> meters.counter(LockMeter.GUARD_REQUESTS, unseen, each)));
        Objects.requireNonNull(counters.get(outcome)).increment();
    }
}
