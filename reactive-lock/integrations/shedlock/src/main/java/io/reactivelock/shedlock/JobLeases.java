package io.reactivelock.shedlock;

import io.reactivelock.FencingToken;
import io.reactivelock.Lease;
import io.reactivelock.LockBackendException;
import io.reactivelock.LockClient;
import io.reactivelock.LockRequest;
import io.reactivelock.blocking.BlockingLockClient;
import io.reactivelock.blocking.HeldLock;
import io.reactivelock.blocking.internal.BlockingCalls;
import io.reactivelock.fencing.FencingGuard;
import io.reactivelock.fencing.FencingGuardOptions;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import net.javacrumbs.shedlock.support.LockException;
import org.jspecify.annotations.Nullable;
import reactor.core.publisher.Mono;
import reactor.core.scheduler.Scheduler;

/**
 * The tries for the lease of a due job. A try never waits for another holder, but is repeated in two cases.
 *
 * <ul>
 *   <li>The store is away. A JDBC provider would wait for a connection of its pool, and then run the job.
 *   <li>This provider's own minimum is just ending. The store ends it a little late, so a job whose rate equals its
 *       {@code lockAtLeastFor} would lose every other run.
 * </ul>
 */
final class JobLeases {
    /** With the default reply timeout, an outage may last as long as Hikari waits for a connection. */
    private static final int REPLY_TIMEOUTS_PER_OUTAGE = 3;

    private static final Duration AFTER_FAILURE = Duration.ofMillis(250);
    private static final Duration AFTER_MINIMUM = Duration.ofMillis(10);

    /** Covers the jitter of a scheduler and the latency of a store. */
    private static final long LONGEST_SLACK_NANOS = Duration.ofMillis(250).toNanos();

    private final LockClient locks;
    private final BlockingLockClient blocking;
    private final Scheduler clock;
    private final Map<String, Long> minimumEnds = new ConcurrentHashMap<>();

    /** A lease, and the time from which its {@code lockAtLeastFor} counts. */
    record Grant(HeldLock held, long at) {}

    JobLeases(LockClient locks, Scheduler clock) {
        this.locks = locks;
        this.blocking = BlockingLockClient.create(locks).uninterruptibleWaits();
        this.clock = clock;
    }

    BlockingLockClient client(JobTerms terms, @Nullable FencingGuard guard) {
        BlockingLockClient client = terms.interrupts() ? blocking : blocking.withoutInterruptOnLoss();
        return guard == null ? client : client.guard(new OwnAdvance(guard));
    }

    /** Keeps a grant from advancing the fence, because Spring checks only the leases that the guard has advanced. */
    private record OwnAdvance(FencingGuard guard) implements FencingGuard {
        @Override
        public Mono<Void> advance(String resource, FencingToken token) {
            return guard.advance(resource, token);
        }

        @Override
        public FencingGuardOptions options() {
            return guard.options();
        }
    }

    /** Returns empty if the lock is held. */
    Optional<Grant> take(BlockingLockClient client, LockRequest request, Duration minimum, long calledAt) {
        long slack = Math.min(LONGEST_SLACK_NANOS, minimum.toNanos() / 4);
        Long end = minimumEnds.get(request.name());
        boolean isEnding = end != null && slack > 0 && end - calledAt <= slack;
        long freeFrom = end != null && isEnding ? end : calledAt;
        Optional<HeldLock> lease = tryThroughOutage(client, request, calledAt);
        while (lease.isEmpty() && isEnding && now() - freeFrom < slack + roundingNanos()) {
            pause(AFTER_MINIMUM);
            lease = tryThroughOutage(client, request, calledAt);
        }
        // A minimum that counted from each grant would drift by the latency, until a run is skipped.
        long now = now();
        long age = Math.min(slack, Math.max(0, Math.min(now - calledAt, now - freeFrom)));
        return lease.map(granted -> new Grant(granted, now - age));
    }

    private Optional<HeldLock> tryThroughOutage(BlockingLockClient client, LockRequest request, long calledAt) {
        long patience = request.waitTime().toNanos() * REPLY_TIMEOUTS_PER_OUTAGE;
        LockBackendException unknown = null;
        while (true) {
            try {
                Optional<HeldLock> lease = client.tryAcquire(request);
                if (lease.isPresent() || unknown == null) {
                    return lease;
                }
                break;
            } catch (LockBackendException e) {
                if (!e.isTransient() || now() - calledAt >= patience) {
                    throw failure(request, e);
                }
                unknown = e.isOutcomeUnknown() ? e : unknown;
            } catch (RuntimeException e) {
                throw failure(request, e);
            }
            pause(AFTER_FAILURE);
        }
        throw failure(request, unknown); // the holder may be the unanswered try, which is no answer of "held"
    }

    private static LockException failure(LockRequest request, RuntimeException cause) {
        return new LockException("could not take lock '" + request.name() + "': " + cause.getMessage(), cause);
    }

    /** Has the store confirm a minimum, and remembers its end. Returns false if the lease is lost. */
    boolean keep(Lease lease, Duration minimum) {
        long end = now() + minimum.toNanos();
        String name = lease.name();
        boolean isHeld =
                RunningJob.await("keep", name, lease.holdAtLeastFor(minimum)).orElseThrow();
        if (isHeld) {
            minimumEnds.put(name, end);
            long forgetIn = minimum.toNanos() + LONGEST_SLACK_NANOS + roundingNanos();
            clock.schedule(() -> minimumEnds.remove(name, end), forgetIn, TimeUnit.NANOSECONDS);
        }
        return isHeld;
    }

    private long roundingNanos() {
        return locks.leaseTimes().unit().toNanos();
    }

    private void pause(Duration time) {
        BlockingCalls.awaitUninterruptibly(Mono.delay(time, clock));
    }

    private long now() {
        return clock.now(TimeUnit.NANOSECONDS);
    }
}
