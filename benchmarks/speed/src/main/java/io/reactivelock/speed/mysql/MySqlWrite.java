package io.reactivelock.speed.mysql;

import io.r2dbc.pool.ConnectionPool;
import io.reactivelock.speed.harness.ServerBenchmark;
import io.reactivelock.speed.harness.TrialServers;
import org.openjdk.jmh.annotations.Benchmark;
import org.openjdk.jmh.annotations.BenchmarkMode;
import org.openjdk.jmh.annotations.Mode;
import org.openjdk.jmh.annotations.OperationsPerInvocation;
import org.openjdk.jmh.annotations.Param;

/**
 * A benchmark that updates rows by primary key, one statement per row. Each row is a separate resource whose fence has
 * already been advanced. Concurrent writes use different rows. One operation is one write.
 *
 * <p>Run with {@code benchmarks/speed/run --only mysql} or {@code --only mariadb}.
 */
@BenchmarkMode(Mode.Throughput)
public class MySqlWrite extends ServerBenchmark {
    private static final int ON_DISK = 32;
    private static final int FEW = 128;
    private static final int MANY = 512;

    /** How rows are written. */
    @Param
    @SuppressWarnings("NullAway.Init") // JMH sets it
    public MySqlWriteForm form;

    @SuppressWarnings("NullAway.Init") // opened before the first invocation
    private ConnectionPool pool;

    @SuppressWarnings("NullAway.Init") // opened before the first invocation
    private MySqlWriteForm.Writes writes;

    @Override
    public void open(TrialServers servers) {
        pool = Database.pool(MySqlScenario.database(servers));
        writes = form.open(pool);
    }

    @Override
    public void close() {
        pool.close().block();
    }

    /** Runs one write at a time. */
    @Benchmark
    @OperationsPerInvocation(FEW)
    public void connections1() {
        writes.run(FEW, 1);
    }

    /** Runs one concurrent write per connection. */
    @Benchmark
    @OperationsPerInvocation(MANY)
    public void connections8() {
        writes.run(MANY, Database.CONNECTIONS);
    }

    /** Runs {@link #connections1} on a server that waits for its disk. */
    @Benchmark
    @OperationsPerInvocation(ON_DISK)
    public void connections1Fsync() {
        writes.run(ON_DISK, 1);
    }

    /** Runs {@link #connections8} on a server that waits for its disk. */
    @Benchmark
    @OperationsPerInvocation(FEW)
    public void connections8Fsync() {
        writes.run(FEW, Database.CONNECTIONS);
    }
}
