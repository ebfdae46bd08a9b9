package io.reactivelock.speed.hotkey;

import io.reactivelock.speed.harness.Jmh;
import io.reactivelock.speed.subject.MeasuredLock;
import io.reactivelock.speed.subject.Subject;
import org.openjdk.jmh.annotations.Benchmark;
import org.openjdk.jmh.annotations.BenchmarkMode;
import org.openjdk.jmh.annotations.Mode;
import org.openjdk.jmh.annotations.OperationsPerInvocation;
import org.openjdk.jmh.annotations.Param;
import org.openjdk.jmh.annotations.Scope;
import org.openjdk.jmh.annotations.Setup;
import org.openjdk.jmh.annotations.State;
import org.openjdk.jmh.annotations.TearDown;
import reactor.core.publisher.Flux;

/**
 * A benchmark in which 100 callers of one client compete for one lock. Each caller repeatedly acquires and releases the
 * lock. One operation is one cycle.
 *
 * <p>Run with {@code benchmarks/speed/run --only hot-key}.
 */
@State(Scope.Benchmark)
@BenchmarkMode(Mode.Throughput)
public class OneClient {
    private static final int CYCLES = 1_000;
    private static final int WAITERS = 100;

    /** The lock implementation to measure. */
    @Param
    @SuppressWarnings("NullAway.Init") // JMH sets it
    public Subject subject;

    @SuppressWarnings("NullAway.Init") // opened before the first invocation
    private MeasuredLock locks;

    /** Opens the subject. */
    @Setup
    public void open() {
        locks = subject.open(Jmh.server());
    }

    /** Closes the subject. */
    @TearDown
    public void close() {
        locks.close();
    }

    /** Runs all callers until the total number of cycles is reached. */
    @Benchmark
    @OperationsPerInvocation(CYCLES)
    public void waiters100() {
        Flux.range(0, CYCLES).flatMap(i -> locks.cycle("hot"), WAITERS).blockLast();
    }
}
