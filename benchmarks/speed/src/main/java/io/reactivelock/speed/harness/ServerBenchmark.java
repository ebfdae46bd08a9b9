package io.reactivelock.speed.harness;

import org.openjdk.jmh.annotations.Fork;
import org.openjdk.jmh.annotations.Measurement;
import org.openjdk.jmh.annotations.Scope;
import org.openjdk.jmh.annotations.Setup;
import org.openjdk.jmh.annotations.State;
import org.openjdk.jmh.annotations.TearDown;
import org.openjdk.jmh.annotations.Warmup;
import org.openjdk.jmh.infra.BenchmarkParams;

/** A JMH benchmark that needs a server. The annotations are the defaults of {@code benchmarks.jar}. */
@State(Scope.Benchmark)
@Fork(1)
@Warmup(iterations = 5, time = 4)
@Measurement(iterations = 5, time = 2)
public abstract class ServerBenchmark {
    @SuppressWarnings("NullAway.Init") // set before the first invocation
    private TrialServers servers;

    /** Opens the measured clients. */
    public abstract void open(TrialServers servers);

    /** Closes the measured clients. */
    public abstract void close();

    @Setup
    public final void setUpTrial(BenchmarkParams trial) {
        servers = new TrialServers(trial.getBenchmark());
        try {
            open(servers);
        } catch (RuntimeException e) {
            servers.close();
            throw e;
        }
    }

    @TearDown
    public final void tearDownTrial() {
        try {
            close();
        } finally {
            servers.close();
        }
    }
}
