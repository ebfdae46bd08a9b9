package io.reactivelock.speed.waiting;

import io.reactivelock.Lease;
import io.reactivelock.LockClient;
import io.reactivelock.LockRequest;
import io.reactivelock.speed.harness.BenchmarkException;
import io.reactivelock.speed.harness.RedisStats;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;

/** Many locks that one client holds, and for which a second client can wait. Closing it closes both clients. */
final class WaitedLocks implements AutoCloseable {
    private static final int BATCHES = 1_000;
    private static final Duration PATIENCE = Duration.ofMinutes(2);

    private final LockClient holder;
    private final LockClient waiting;
    private final int count;
    private final Duration leaseTime;
    private final Duration renewalInterval;
    private List<Lease> held = List.of();
    private CompletableFuture<Lease> firstGrant = new CompletableFuture<>();

    WaitedLocks(LockClient holder, LockClient waiting, int count, Duration leaseTime, Duration renewalInterval) {
        this.holder = holder;
        this.waiting = waiting;
        this.count = count;
        this.leaseTime = leaseTime;
        this.renewalInterval = renewalInterval;
    }

    /** Acquires the locks evenly over one renewal interval, like leases that start at different times. */
    void hold() {
        held = Objects.requireNonNull(Flux.interval(renewalInterval.dividedBy(BATCHES))
                .onBackpressureBuffer()
                .take(BATCHES)
                .flatMap(batch -> Flux.range(batch.intValue() * count / BATCHES, count / BATCHES))
                .flatMap(number -> holder.acquire(request(number)))
                .collectList()
                .block());
    }

    /** Starts one waiter for each lock, and blocks until the servers have queued all of them. */
    void enter(List<RedisStats> servers) {
        long before = entries(servers);
        firstGrant = Flux.range(0, count)
                .flatMap(number -> waiting.acquire(request(number)), count)
                .next()
                .toFuture();
        Flux.interval(Duration.ofMillis(100))
                .onBackpressureDrop()
                .takeUntil(tick -> entries(servers) - before >= count)
                .blockLast(PATIENCE);
    }

    private static long entries(List<RedisStats> servers) {
        return servers.stream().mapToLong(server -> server.calls("hset")).sum();
    }

    private LockRequest request(int number) {
        return LockRequest.of("waited:" + number)
                .leaseTime(leaseTime)
                .renewalInterval(renewalInterval)
                .waitTime(Duration.ofHours(1));
    }

    /** Blocks for whole periods until the condition holds, because a stalled client may send nothing in one of them. */
    static void awaitPeriods(Duration period, BooleanSupplier isEnough) {
        long begun = System.nanoTime();
        do {
            Mono.delay(period).block();
        } while (!isEnough.getAsBoolean() && System.nanoTime() - begun < PATIENCE.toNanos());
    }

    /** Fails unless all leases are still held and all waiters still wait. */
    void verify() {
        long lost = held.stream().filter(lease -> !lease.isValid()).count();
        if (lost > 0) {
            throw new BenchmarkException("The measurement is invalid because the holder lost " + lost + " leases.");
        }
        if (firstGrant.isDone()) {
            String end = firstGrant
                    .handle((lease, error) -> String.valueOf(error == null ? lease : error))
                    .join();
            throw new BenchmarkException("The measurement is invalid because a waiter ended with " + end + ".");
        }
    }

    @Override
    public void close() {
        firstGrant.cancel(false);
        Mono.whenDelayError(waiting.close(), holder.close()).block();
    }
}
