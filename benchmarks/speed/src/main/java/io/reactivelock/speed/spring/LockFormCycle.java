package io.reactivelock.speed.spring;

import io.reactivelock.speed.harness.ServerBenchmark;
import io.reactivelock.speed.harness.TrialServers;
import org.openjdk.jmh.annotations.Benchmark;
import org.openjdk.jmh.annotations.BenchmarkMode;
import org.openjdk.jmh.annotations.Mode;
import org.openjdk.jmh.annotations.OperationsPerInvocation;
import org.openjdk.jmh.annotations.Param;

/**
 * A benchmark of uncontended cycles around work that does nothing. One operation is one cycle.
 *
 * <p>Run with {@code benchmarks/speed/run --only spring}.
 */
@BenchmarkMode(Mode.Throughput)
public class LockFormCycle extends ServerBenchmark {
    private static final int FEW = 512;

    /** The form to measure. */
    @Param
    @SuppressWarnings("NullAway.Init") // JMH sets it
    public LockForm form;

    @SuppressWarnings("NullAway.Init") // opened before the first invocation
    private LockForm.OpenForm opened;

    @Override
    public void open(TrialServers servers) {
        opened = form.open(servers.redis());
    }

    @Override
    public void close() {
        opened.end().run();
    }

    /** Runs one cycle at a time. */
    @Benchmark
    @OperationsPerInvocation(FEW)
    public void inFlight1() {
        opened.run(FEW, 1);
    }
}
