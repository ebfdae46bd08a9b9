package io.reactivelock.speed.permits;

import io.reactivelock.speed.harness.LockNames;
import io.reactivelock.speed.harness.ServerBenchmark;
import io.reactivelock.speed.harness.TrialServers;
import io.reactivelock.speed.subject.MeasuredLock;
import org.openjdk.jmh.annotations.Benchmark;
import org.openjdk.jmh.annotations.BenchmarkMode;
import org.openjdk.jmh.annotations.Mode;
import org.openjdk.jmh.annotations.OperationsPerInvocation;
import org.openjdk.jmh.annotations.Param;
import reactor.core.publisher.Flux;

/**
 * A benchmark in which one client acquires a permit or a read lock and releases it immediately, either on uncontended
 * names or with 64 cycles in flight on one name. One operation is one cycle.
 *
 * <p>Run with {@code benchmarks/speed/run --only permits}.
 */
@BenchmarkMode(Mode.Throughput)
public class SharedCycle extends ServerBenchmark {
    private static final int NAMES = 8_192;
    private static final int FEW = 512;
    private static final int MANY = 64 * 32;

    private final LockNames names = new LockNames(NAMES);

    /** The library and the kind of lock to measure. */
    @Param
    @SuppressWarnings("NullAway.Init") // JMH sets it
    public Sharing sharing;

    @SuppressWarnings("NullAway.Init") // opened before the first invocation
    private MeasuredLock client;

    @Override
    public void open(TrialServers servers) {
        client = sharing.open(servers.redis());
    }

    @Override
    public void close() {
        client.close();
    }

    /** Runs one cycle at a time on uncontended names. */
    @Benchmark
    @OperationsPerInvocation(FEW)
    public void inFlight1() {
        cycle(FEW, 1);
    }

    /** Runs 64 concurrent cycles on uncontended names. */
    @Benchmark
    @OperationsPerInvocation(MANY)
    public void inFlight64() {
        cycle(MANY, 64);
    }

    /** Runs 64 concurrent cycles on one name. */
    @Benchmark
    @OperationsPerInvocation(MANY)
    public void sameName64() {
        Flux.range(0, MANY).flatMap(i -> client.cycle(names.of(0)), 64).blockLast();
    }

    private void cycle(int cycles, int inFlight) {
        Flux.range(0, cycles).flatMap(i -> client.cycle(names.of(i)), inFlight).blockLast();
    }
}
