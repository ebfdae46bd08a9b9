package io.reactivelock.speed.cancel;

import io.reactivelock.speed.harness.Heap;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.TreeMap;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;
import reactor.core.scheduler.Schedulers;

/**
 * The Reactive Lock classes that have more instances after a storm than before, such as leaked waiters, timers or
 * leases.
 */
final class GrownHeap {
    private static final String OURS = "io.reactivelock.";
    private static final Duration BETWEEN_LOOKS = Duration.ofMillis(300);
    private static final String THESE = "io.reactivelock.speed.";

    private Map<String, Long> before = Map.of();
    private Map<String, Long> grown = Map.of();

    void before(Runnable cycles) {
        before = instances(cycles);
    }

    /** Samples the heap until no class has more instances than before, or until the timeout. */
    void after(Runnable cycles, Duration patience) {
        long begun = System.nanoTime();
        Flux.interval(Duration.ZERO, BETWEEN_LOOKS, Schedulers.boundedElastic())
                .onBackpressureDrop()
                .doOnNext(tick -> look(cycles))
                .takeUntil(tick -> grown.isEmpty() || System.nanoTime() - begun > patience.toNanos())
                .blockLast();
    }

    private void look(Runnable cycles) {
        Map<String, Long> more = new TreeMap<>();
        instances(cycles).forEach((name, count) -> {
            long difference = before.containsKey(name) ? count - before.get(name) : count;
            if (difference > 0) {
                more.put(name, difference);
            }
        });
        grown = more;
    }

    /**
     * Runs a few ordinary cycles before counting. They replace the last reply, which stays referenced, and let weak
     * tables remove their collected entries.
     */
    private static Map<String, Long> instances(Runnable cycles) {
        System.gc();
        cycles.run();
        Mono.delay(BETWEEN_LOOKS).block(); // finished commands stay referenced for a moment
        Map<String, Long> instances = new HashMap<>(Heap.instances(OURS, THESE));
        // leftover lambdas are only an assembled chain that is still referenced and holds no resources
        instances.keySet().removeIf(name -> name.contains("$$Lambda"));
        return instances;
    }

    long objects() {
        return grown.values().stream().mapToLong(Long::longValue).sum();
    }

    @Override
    public String toString() {
        return grown.toString();
    }
}
