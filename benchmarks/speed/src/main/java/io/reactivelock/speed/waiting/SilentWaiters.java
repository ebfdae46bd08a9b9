package io.reactivelock.speed.waiting;

import io.reactivelock.Lease;
import io.reactivelock.LockClient;
import io.reactivelock.LockRequest;
import io.reactivelock.redis.RedisLockBackend;
import io.reactivelock.speed.harness.Ratios;
import io.reactivelock.speed.harness.RedisStats;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import reactor.core.publisher.Mono;

/**
 * The cost of idle waiters on one server. One client holds many locks, and a second client waits for all of them. The
 * cost of renewing the locks without waiters is subtracted.
 *
 * @param callsPerSecond the script calls per second caused by the waiters
 * @param cpuPercent the server's CPU usage for the waiters, in percent of one processor
 * @param freeCycleRatio the waiting client's median time for an uncontended cycle, relative to a client without waiters
 */
record SilentWaiters(double callsPerSecond, double cpuPercent, double freeCycleRatio) {
    private static final Duration BETWEEN_CYCLES = Duration.ofMillis(5);

    private record Usage(double calls, double cpuPercent) {}

    /** Measures for periods of three renewal intervals. */
    static SilentWaiters measure(String uri, int count, Duration leaseTime, Duration period, RedisStats redis) {
        LockClient waiting = client(uri);
        try (WaitedLocks locks = new WaitedLocks(client(uri), waiting, count, leaseTime, period.dividedBy(3))) {
            locks.hold();
            Usage without = usage(redis, period.dividedBy(3), Double.NEGATIVE_INFINITY);
            locks.enter(List.of(redis));
            Mono.delay(period).block(); // lets the waiters' one-time work end
            Usage with = usage(redis, period, without.calls);
            double freeCycleRatio = freeCycleRatio(uri, waiting, period.dividedBy(3));
            locks.verify();
            return new SilentWaiters(with.calls - without.calls, with.cpuPercent - without.cpuPercent, freeCycleRatio);
        }
    }

    private static LockClient client(String uri) {
        return LockClient.create(RedisLockBackend.create(uri));
    }

    /** Measures the server load for whole renewal intervals, during which all leases are renewed equally often. */
    private static Usage usage(RedisStats redis, Duration time, double callsAbove) {
        long calls = callsButRenewals(redis);
        double cpu = redis.cpuSeconds();
        long begun = System.nanoTime();
        WaitedLocks.awaitPeriods(
                time, () -> (callsButRenewals(redis) - calls) * 1e9 / (System.nanoTime() - begun) > callsAbove);
        double seconds = (System.nanoTime() - begun) / 1e9;
        return new Usage((callsButRenewals(redis) - calls) / seconds, 100 * (redis.cpuSeconds() - cpu) / seconds);
    }

    /** Counts the script calls other than renewals. Only renewals call {@code MGET}. */
    private static long callsButRenewals(RedisStats redis) {
        return redis.scriptCalls() - redis.calls("mget");
    }

    /** Lets both clients take turns: back to back for half of the time as a warm-up, then with pauses. */
    private static double freeCycleRatio(String uri, LockClient waiting, Duration time) {
        LockClient idle = client(uri);
        try {
            ratio(waiting, idle, time.dividedBy(2), Mono.empty());
            return ratio(waiting, idle, time.dividedBy(2), Mono.delay(BETWEEN_CYCLES));
        } finally {
            idle.close().block();
        }
    }

    private static double ratio(LockClient waiting, LockClient idle, Duration time, Mono<?> pause) {
        List<Double> beside = new ArrayList<>();
        List<Double> alone = new ArrayList<>();
        long begun = System.nanoTime();
        do {
            beside.add(nanosOfCycle(waiting, "beside", pause));
            alone.add(nanosOfCycle(idle, "alone", pause));
        } while (System.nanoTime() - begun < time.toNanos());
        return Ratios.medianRatio(beside, alone);
    }

    private static double nanosOfCycle(LockClient client, String name, Mono<?> pause) {
        pause.block();
        long begun = System.nanoTime();
        client.acquire(LockRequest.of(name)).flatMap(Lease::release).block();
        return (double) (System.nanoTime() - begun);
    }
}
