package io.reactivelock.speed.cancel;

import static io.reactivelock.speed.subject.Subject.REACTIVE_LOCK;
import static io.reactivelock.speed.subject.Subject.REDISSON;

import io.reactivelock.Lease;
import io.reactivelock.LockClient;
import io.reactivelock.LockRequest;
import io.reactivelock.redis.RedisLockBackend;
import io.reactivelock.speed.harness.Bench;
import io.reactivelock.speed.harness.Metric;
import io.reactivelock.speed.harness.RedisStats;
import io.reactivelock.speed.harness.Scenario;
import io.reactivelock.speed.harness.ScenarioResult;
import io.reactivelock.speed.harness.SpeedPlan;
import io.reactivelock.speed.subject.MeasuredLock;
import io.reactivelock.speed.subject.MeasuredLock.HeldLock;
import io.reactivelock.speed.subject.Subject;
import java.time.Duration;
import java.util.EnumMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.ThreadLocalRandom;
import java.util.function.ToLongFunction;
import reactor.core.publisher.Mono;

/** The scenario that counts the leaks after a {@link Storm}. */
public final class CancelScenario implements Scenario {
    /** Every lease that is not renewed has expired after this many lease times. */
    private static final int LEASE_TIMES_TO_SETTLE = 3;

    private record Count(String metric, ToLongFunction<Leftovers> of) {}

    private static final List<Count> COUNTS = List.of(
            new Count("locks still held", Leftovers::locks),
            new Count("keys without expiry", Leftovers::withoutExpiry),
            new Count("waiters on the server", Leftovers::waiters),
            new Count("channels after close", Leftovers::channels));

    @Override
    public String name() {
        return "cancel";
    }

    @Override
    public String title() {
        return "Leaks after cancelled acquires";
    }

    @Override
    public ScenarioResult run(Bench bench) {
        SpeedPlan plan = bench.plan();
        GrownHeap heap = new GrownHeap();
        Map<Subject, Leftovers> left = new EnumMap<>(Subject.class);
        try (RedisStats redis = new RedisStats(bench.redis())) {
            for (Subject subject : plan.subjects(List.of(REACTIVE_LOCK), List.of(REDISSON))) {
                bench.progress().accept("Storm-" + subject);
                redis.flush();
                left.put(
                        subject,
                        subject == REACTIVE_LOCK
                                ? ours(bench.redis(), plan, redis, heap)
                                : redissons(bench.redis(), plan, redis));
            }
        }
        return result(plan, left, heap);
    }

    private ScenarioResult result(SpeedPlan plan, Map<Subject, Leftovers> left, GrownHeap heap) {
        ScenarioResult.Builder result = new ScenarioResult.Builder(this);
        COUNTS.forEach(count -> result.figures(count.metric(), "left", List.copyOf(left.keySet()), subject ->
                (double) count.of().applyAsLong(subject.in(left))));
        result.figure("client heap objects", "left", REACTIVE_LOCK.title(), (double) heap.objects())
                .note(String.format(
                        Locale.ROOT,
                        "Each library had %,d acquires cancelled, with a lease time of %d s. Leaks were counted after"
                                + " waiting up to %d s for cleanup.",
                        plan.cancels(),
                        plan.cancelledLeaseTime().toSeconds(),
                        patience(plan).toSeconds()));
        if (heap.objects() > 0) {
            result.note("Leaked objects by class: " + heap + ".");
        }
        return result.value(
                        Metric.CANCEL_LEAKS, (double) (REACTIVE_LOCK.in(left).total() + heap.objects()))
                .build();
    }

    private static Duration patience(SpeedPlan plan) {
        return plan.cancelledLeaseTime().multipliedBy(LEASE_TIMES_TO_SETTLE);
    }

    private static Leftovers ours(String uri, SpeedPlan plan, RedisStats redis, GrownHeap heap) {
        LockClient locks = LockClient.create(RedisLockBackend.create(uri));
        Leftovers left;
        try {
            waitOnce(uri, locks);
            Storm storm = new Storm(plan.cancels(), (name, hold) -> ours(locks, request(name, plan), hold));
            storm.cancel(plan.cancels() / 10); // creates the one-time objects before the heap baseline
            settled(plan, redis);
            heap.before(storm::calm);
            storm.cancel(plan.cancels());
            left = settled(plan, redis);
            heap.after(storm::calm, patience(plan));
        } finally {
            locks.close().block();
        }
        return left.withChannels(redis);
    }

    /**
     * Waits once for another client. The first such wait subscribes the client to wake-up signals, which a storm within
     * one client might trigger late or never.
     */
    private static void waitOnce(String uri, LockClient locks) {
        LockClient other = LockClient.create(RedisLockBackend.create(uri));
        LockRequest request = LockRequest.of("waited for");
        other.acquire(request)
                .flatMap(held -> Mono.when(
                        locks.withLock(request, lease -> Mono.just(lease.name())),
                        Mono.delay(Duration.ofSeconds(1)).then(held.release())))
                .block();
        other.close().block();
    }

    private static LockRequest request(String name, SpeedPlan plan) {
        return LockRequest.of(name).leaseTime(plan.cancelledLeaseTime()).waitTime(Subject.WAIT_TIME);
    }

    private static Mono<?> ours(LockClient locks, LockRequest request, Duration hold) {
        return ThreadLocalRandom.current().nextBoolean()
                ? locks.withLock(request, lease -> Mono.delay(hold))
                : Mono.usingWhen(locks.acquire(request), lease -> Mono.delay(hold), Lease::release);
    }

    private static Leftovers settled(SpeedPlan plan, RedisStats redis) {
        return Leftovers.whenSettled(redis, patience(plan), key -> isHeld(redis, key));
    }

    /** Returns whether the key is a held lock. A free lock has a shorter value and expires within an hour. */
    private static boolean isHeld(RedisStats redis, String key) {
        return key.endsWith("}")
                && redis.redis().strlen(key) > 24
                && redis.redis().pttl(key) > Duration.ofHours(1).toMillis();
    }

    private static Leftovers redissons(String uri, SpeedPlan plan, RedisStats redis) {
        Leftovers left;
        try (MeasuredLock locks = REDISSON.open(uri, plan.cancelledLeaseTime())) {
            new Storm(
                            plan.cancels(),
                            (name, hold) -> Mono.usingWhen(
                                    locks.acquire(name), held -> Mono.delay(hold), CancelScenario::released))
                    .cancel(plan.cancels());
            left = Leftovers.whenSettled(redis, patience(plan), key -> true);
        }
        return left.withChannels(redis);
    }

    /** Releases the lock and ignores a lost lock, which is not a leak. */
    private static Mono<Void> released(HeldLock held) {
        return held.release().onErrorComplete(IllegalMonitorStateException.class);
    }
}
