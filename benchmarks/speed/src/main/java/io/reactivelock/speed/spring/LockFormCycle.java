package io.reactivelock.speed.spring;

import io.reactivelock.speed.harness.Jmh;
import org.openjdk.jmh.annotations.Benchmark;
import org.openjdk.jmh.annotations.BenchmarkMode;
import org.openjdk.jmh.annotations.Mode;
import org.openjdk.jmh.annotations.OperationsPerInvocation;
import org.openjdk.jmh.annotations.Param;
import org.openjdk.jmh.annotations.Scope;
import org.openjdk.jmh.annotations.Setup;
import org.openjdk.jmh.annotations.State;
import org.openjdk.jmh.annotations.TearDown;

/**
 * A benchmark of uncontended cycles around work that does nothing. One operation is one cycle.
 *
 * <p>Run with {@code benchmarks/speed/run --only spring}.
 */
@State(Scope.Benchmark)
@BenchmarkMode(Mode.Throughput)
public class LockFormCycle {
    private static final int FEW = 512;

    /** The form to measure. */
    @Param
    @SuppressWarnings("NullAway.Init") // JMH sets it
    public LockForm form;

    @SuppressWarnings("NullAway.Init") // opened before the first invocation
    private LockForm.OpenForm opened;

    /** Opens the client. */
    @Setup
    public void open() {
        opened = form.open(Jmh.server());
    }

    /** Closes the client. */
    @TearDown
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
