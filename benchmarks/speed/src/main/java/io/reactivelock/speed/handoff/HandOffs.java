package io.reactivelock.speed.handoff;

import io.reactivelock.speed.subject.MeasuredLock;
import io.reactivelock.speed.subject.MeasuredLock.HeldLock;
import java.time.Duration;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.HdrHistogram.Histogram;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;

/**
 * Two clients with separate connections that pass one lock back and forth. One client holds the lock until the other is
 * waiting, then releases it. The latency is the time from the release call to the grant. Both clients run in one JVM
 * and share its clock.
 */
public final class HandOffs implements AutoCloseable {
    /** The time allowed for the waiter to queue up, far longer than its request takes. */
    private static final Duration AT_REST = Duration.ofMillis(3);

    private static final long HIGHEST_NANOS = Duration.ofMinutes(2).toNanos();

    /** Multiples of this step cover the range from 0 to 1 evenly, however few of them are taken. */
    private static final double GOLDEN_RATIO = 0.6180339887498949;

    private final Histogram nanos = new Histogram(HIGHEST_NANOS, 3);
    private final String name;
    private final MeasuredLock first;
    private final MeasuredLock second;
    private final Duration spread;
    private long handed;

    /**
     * Opens the two clients.
     *
     * @param name the lock name
     * @param client opens one client
     */
    public HandOffs(String name, Supplier<MeasuredLock> client) {
        this(name, client, Duration.ZERO);
    }

    /** Holds the lock up to {@code spread} longer, so that releases fall on all moments between two polls. */
    HandOffs(String name, Supplier<MeasuredLock> client, Duration spread) {
        this.name = name;
        this.spread = spread;
        this.first = client.get();
        this.second = client.get();
    }

    /** Lets both clients compete without pauses, which gives the JIT compiler far more hand-offs than timed ones. */
    void warmUp(Duration time) {
        long begun = System.nanoTime();
        Flux.just(first, second)
                .flatMap(client -> client.cycle(name).repeat(() -> System.nanoTime() - begun < time.toNanos()))
                .blockLast();
    }

    /** Hands the lock over the given number of times and records each latency. */
    public void time(int times) {
        HeldLock held = Objects.requireNonNull(first.acquire(name).block());
        for (int i = 0; i < times; i++) {
            held = handOver(held, i % 2 == 0 ? second : first);
        }
        held.release().block();
    }

    private HeldLock handOver(HeldLock held, MeasuredLock next) {
        CompletableFuture<Long> granted = new CompletableFuture<>();
        CompletableFuture<HeldLock> waiting = next.acquire(name)
                .doOnNext(got -> granted.complete(System.nanoTime()))
                .toFuture();
        Mono.delay(AT_REST.plusNanos((long) (spread.toNanos() * (handed++ * GOLDEN_RATIO % 1))))
                .block();
        long released = System.nanoTime();
        held.release().block();
        HeldLock got = waiting.join();
        nanos.recordValue(granted.join() - released);
        return got;
    }

    /** Discards the recorded latencies. */
    public void forget() {
        nanos.reset();
    }

    /** Returns the hand-off latency at a percentile, in microseconds. */
    public double micros(double percentile) {
        return nanos.getValueAtPercentile(percentile) / 1_000.0;
    }

    @Override
    public void close() {
        first.close();
        second.close();
    }
}
