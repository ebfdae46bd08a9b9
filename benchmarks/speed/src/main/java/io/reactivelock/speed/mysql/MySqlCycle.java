package io.reactivelock.speed.mysql;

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
 * A benchmark that acquires and releases uncontended locks, each on another name. One operation is one cycle.
 *
 * <p>Run with {@code benchmarks/speed/run --only mysql} or {@code --only mariadb}.
 */
@BenchmarkMode(Mode.Throughput)
public class MySqlCycle extends ServerBenchmark {
    private static final int ON_DISK = 32;
    private static final int FEW = 128;
    private static final int MANY = 512;
    private static final int NAMES = 1_024;

    private final LockNames names = new LockNames(NAMES);

    /** The lock implementation to measure. */
    @Param
    @SuppressWarnings("NullAway.Init") // JMH sets it
    public MySqlLock lock;

    @SuppressWarnings("NullAway.Init") // opened before the first invocation
    private MeasuredLock client;

    @Override
    public void open(TrialServers servers) {
        client = lock.open(MySqlScenario.database(servers));
    }

    @Override
    public void close() {
        client.close();
    }

    /** Runs one cycle at a time. */
    @Benchmark
    @OperationsPerInvocation(FEW)
    public void inFlight1() {
        run(FEW, 1);
    }

    /** Runs one concurrent cycle per connection. */
    @Benchmark
    @OperationsPerInvocation(MANY)
    public void inFlight8() {
        run(MANY, Database.CONNECTIONS);
    }

    /** Runs {@link #inFlight1} on a server that waits for its disk. */
    @Benchmark
    @OperationsPerInvocation(ON_DISK)
    public void inFlight1Fsync() {
        run(ON_DISK, 1);
    }

    /** Runs {@link #inFlight8} on a server that waits for its disk. */
    @Benchmark
    @OperationsPerInvocation(FEW)
    public void inFlight8Fsync() {
        run(FEW, Database.CONNECTIONS);
    }

    private void run(int count, int inFlight) {
        Flux.range(0, count).flatMap(i -> client.cycle(names.of(i)), inFlight).blockLast();
    }
}
