package io.reactivelock.speed.compare;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.sun.management.ThreadMXBean;
import io.reactivelock.Lease;
import io.reactivelock.LockClient;
import io.reactivelock.LockClientOptions;
import io.reactivelock.LockObserver;
import io.reactivelock.LockRequest;
import io.reactivelock.redis.RedisLockBackend;
import io.reactivelock.speed.handoff.HandOffs;
import io.reactivelock.speed.harness.RedisStats;
import io.reactivelock.speed.subject.MeasuredLock;
import io.reactivelock.speed.subject.Subject;
import io.reactivelock.speed.subject.Subjects;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.lang.management.ManagementFactory;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.IntFunction;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;

/**
 * A program that runs one short slice of a workload for each line of its input, and prints the costs. Two such programs
 * with different versions of the library take turns, so that a change in the machine's speed affects both alike.
 */
public final class Slices implements AutoCloseable {
    private static final ThreadMXBean THREADS = (ThreadMXBean) ManagementFactory.getThreadMXBean();
    private static final int CLIENTS = 16;
    private static final int LEASES = 5_000;

    private final List<String> names =
            IntStream.range(0, 8_192).mapToObj(i -> "free:" + i).toList();
    private final AtomicLong renewals = new AtomicLong();
    private final RedisStats redis;
    private final List<MeasuredLock> clients;
    private final HandOffs handOffs;
    private final LockClient renewing;

    Slices(String uri) {
        redis = new RedisStats(uri);
        clients = Subjects.open(Subject.REACTIVE_LOCK, uri, CLIENTS);
        handOffs = new HandOffs("handed", () -> Subject.REACTIVE_LOCK.open(uri));
        renewing = LockClient.create(
                RedisLockBackend.create(uri), LockClientOptions.defaults().observer(new LockObserver() {
                    @Override
                    public void renewalRound(RenewalRound round) {
                        renewals.addAndGet(round.renewed());
                    }
                }));
    }

    /**
     * Runs the workloads that the input names.
     *
     * @param args the URI of a Redis server
     * @throws IOException if the input cannot be read
     */
    public static void main(String[] args) throws IOException {
        try (Slices slices = new Slices(args[0]);
                BufferedReader input = new BufferedReader(new InputStreamReader(System.in, UTF_8))) {
            for (String workload = input.readLine(); workload != null; workload = input.readLine()) {
                System.out.println("costs " + slices.run(workload));
            }
        }
    }

    /** Returns the costs of one operation. Lower is better for each. */
    Map<String, Double> run(String workload) {
        MeasuredLock one = clients.get(0);
        return switch (workload) {
            case "free-1" -> cycles(1_000, 1, i -> one.cycle(names.get(i)));
            case "free-64" -> cycles(names.size(), 64, i -> one.cycle(names.get(i)));
            case "hot-key-1" -> cycles(20_000, 100, i -> one.cycle("hot"));
            case "hot-key-16" -> hotKeyOfManyClients();
            case "hand-off" -> handOff();
            case "renewal" -> renewal();
            default -> throw new IllegalArgumentException("unknown workload: " + workload);
        };
    }

    private static Map<String, Double> cycles(int count, int inFlight, IntFunction<Mono<Void>> cycle) {
        return costs(count, Flux.range(0, count).flatMap(cycle::apply, inFlight));
    }

    private Map<String, Double> hotKeyOfManyClients() {
        return costs(
                CLIENTS * 40,
                Flux.fromIterable(clients).flatMap(client -> client.cycle("hot").repeat(39)));
    }

    private static Map<String, Double> costs(double cycles, Flux<Void> work) {
        long bytes = allocatedBytes();
        long start = System.nanoTime();
        work.blockLast();
        return Map.of("ns", (System.nanoTime() - start) / cycles, "bytes", (allocatedBytes() - bytes) / cycles);
    }

    private Map<String, Double> handOff() {
        handOffs.forget();
        handOffs.time(50);
        return Map.of("p50-ns", handOffs.micros(50) * 1_000);
    }

    private Map<String, Double> renewal() {
        List<Lease> held = Objects.requireNonNull(Flux.fromIterable(names.subList(0, LEASES))
                .flatMap(name -> renewing.acquire(LockRequest.of(name).renewalInterval(Duration.ofMillis(200))))
                .collectList()
                .block());
        long calls = redis.scriptCalls();
        long bytes = allocatedBytes();
        long cpu = cpuNanos();
        renewals.set(0);
        Flux.interval(Duration.ofMillis(5))
                .onBackpressureDrop()
                .any(tick -> renewals.get() >= 2 * LEASES)
                .block();
        double count = (double) renewals.get();
        Map<String, Double> costs = Map.of(
                "cpu-ns", (cpuNanos() - cpu) / count,
                "bytes", (allocatedBytes() - bytes) / count,
                "calls", (redis.scriptCalls() - calls) / count);
        Flux.fromIterable(held).flatMap(Lease::release).blockLast();
        return costs;
    }

    private static long allocatedBytes() {
        return LongStream.of(THREADS.getThreadAllocatedBytes(THREADS.getAllThreadIds()))
                .sum();
    }

    private static long cpuNanos() {
        return LongStream.of(THREADS.getThreadCpuTime(THREADS.getAllThreadIds()))
                .sum();
    }

    @Override
    public void close() {
        renewing.close().block();
        handOffs.close();
        Subjects.close(clients);
        redis.close();
    }
}
