package io.reactivelock.speed.consensus;

import io.reactivelock.speed.harness.LockNames;
import io.reactivelock.speed.harness.ServerBenchmark;
import io.reactivelock.speed.harness.TrialServers;
import io.reactivelock.speed.subject.MeasuredLock;
import org.openjdk.jmh.annotations.Benchmark;
import org.openjdk.jmh.annotations.BenchmarkMode;
import org.openjdk.jmh.annotations.Mode;
import org.openjdk.jmh.annotations.OperationsPerInvocation;
import reactor.core.publisher.Flux;

/** A benchmark that acquires and releases uncontended locks in etcd or ZooKeeper. One operation is one cycle. */
@BenchmarkMode(Mode.Throughput)
public abstract class ConsensusCycle extends ServerBenchmark {
    private static final int FEW = 64;
    private static final int MANY = 64 * 16;

    private final LockNames names = new LockNames(MANY);

    @SuppressWarnings("NullAway.Init") // opened before the first invocation
    private MeasuredLock client;

    abstract ConsensusSubject subject();

    abstract String address(TrialServers servers);

    @Override
    public void open(TrialServers servers) {
        client = subject().open(address(servers));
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

    /** Runs 64 concurrent cycles. */
    @Benchmark
    @OperationsPerInvocation(MANY)
    public void inFlight64() {
        run(MANY, 64);
    }

    private void run(int cycles, int inFlight) {
        Flux.range(0, cycles).flatMap(i -> client.cycle(names.of(i)), inFlight).blockLast();
    }
}
