package io.reactivelock.speed.adapter;

import io.reactivelock.speed.harness.ServerBenchmark;
import io.reactivelock.speed.harness.TrialServers;
import org.openjdk.jmh.annotations.Benchmark;
import org.openjdk.jmh.annotations.BenchmarkMode;
import org.openjdk.jmh.annotations.Mode;
import org.openjdk.jmh.annotations.OperationsPerInvocation;
import org.openjdk.jmh.annotations.Param;

/**
 * A benchmark of uncontended cycles in the style of each API: chained calls on one event loop, or merged cycles. One
 * operation is one cycle.
 *
 * <p>Run with {@code benchmarks/speed/run --only adapter}.
 */
@BenchmarkMode(Mode.Throughput)
public class AdapterCycle extends ServerBenchmark {
    private static final int FEW = 512;
    private static final int MANY = 64 * 48;

    /** The API to measure. */
    @Param
    @SuppressWarnings("NullAway.Init") // JMH sets it
    public Adapter adapter;

    @SuppressWarnings("NullAway.Init") // opened before the first invocation
    private Cycles cycles;

    @Override
    public void open(TrialServers servers) {
        cycles = adapter.open(servers.redis());
    }

    @Override
    public void close() {
        cycles.close();
    }

    /** Runs one cycle at a time. */
    @Benchmark
    @OperationsPerInvocation(FEW)
    public void inFlight1() {
        cycles.run(FEW, 1);
    }

    /** Runs 64 concurrent cycles. */
    @Benchmark
    @OperationsPerInvocation(MANY)
    public void inFlight64() {
        cycles.run(MANY, 64);
    }
}
